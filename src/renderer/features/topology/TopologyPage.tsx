// Shows how networks, services and nodes are connected, as a map or a table. The filter and the selection are
// stored in the URL.
import { ActionIcon, Button, Tooltip } from '@mantine/core'
import { shallowEqual } from '@mantine/hooks'
import { IconDownload, IconRefresh, IconSchema, IconTable } from '@tabler/icons-react'
import { useCallback, useMemo, useRef, useState, type ReactNode } from 'react'
import { flushSync } from 'react-dom'
import { useNavigate, useSearchParams } from 'react-router'
import { byName } from '#shared/text/naturalSort.ts'
import { memoize } from '#shared/util/memoize.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import type { FacetOption } from '#ui/table/FilterGroup.tsx'
import { Page } from '#ui/page/Page.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Facet } from '#ui/table/column.ts'
import { TableToolbar } from '#ui/table/TableToolbar.tsx'
import { useTableState } from '#ui/table/useTableState.ts'
import { useSize } from '#ui/useSize.ts'
import { saveSvg } from './exportSvg.ts'
import { layoutOf } from './layout.ts'
import { isOutOfOrder, extendItemOrder, createItemOrder } from './itemOrder.ts'
import { SelectionBar } from './SelectionBar.tsx'
import {
  highlightOf,
  idOfGroup,
  isUnhealthy,
  labelsOf,
  parseItemKey,
  topologyOf,
  zoneOf,
  type Filter,
  type MapHighlight,
  type LinkedService,
  type MapItemRef,
  type Topology,
} from './topology.ts'
import { TopologyMap } from './TopologyMap.tsx'
import { TopologyTable } from './TopologyTable.tsx'
import classes from './Topology.module.css'

const noStack = 'no stack'
const facetIds = ['stack', 'label', 'state'] as const
const defaultSort = { column: 'name', descending: false } as const

/** Filters shared by the map and the table. */
const facetsOf = (nodes: Topology['nodes']): readonly Facet<LinkedService>[] => {
  const labels = new Map(nodes.map((node) => [node.id, labelsOf(node)]))
  return [
    { id: 'stack', label: 'Stack', kind: 'menu', of: ({ stack }) => (stack === '' ? noStack : stack) },
    {
      id: 'label',
      label: 'Node label',
      kind: 'menu',
      of: ({ taskCounts }) => [...new Set([...taskCounts.keys()].flatMap((id) => labels.get(id) ?? []))],
    },
    {
      id: 'state',
      label: 'State',
      kind: 'joined',
      of: (each) => (isUnhealthy(each) ? ['problems'] : []),
      render: () => <StatusLabel status="warn">Unhealthy</StatusLabel>,
    },
  ]
}

export function TopologyPage() {
  const { networks, services, nodes, tasksByService } = useClusterSelect(
    ({ networks, services, nodes, tasksByService }) => ({ networks, services, nodes, tasksByService }),
    shallowEqual,
  )
  const topology = useMemo(
    () => topologyOf({ networks, services, nodes, tasksByService }),
    [networks, services, nodes, tasksByService],
  )
  const facets = useMemo(() => facetsOf(nodes), [nodes])
  const [search, setSearch] = useSearchParams()
  const isTable = search.get('view') === 'table'
  const toggle = () =>
    setSearch((previous) => {
      const next = new URLSearchParams(previous)
      if (isTable) next.delete('view')
      else next.set('view', 'table')
      return next
    })
  const viewToggle = (
    <Tooltip label={isTable ? 'Show as map' : 'Show as table'}>
      <ActionIcon aria-label={isTable ? 'Show as map' : 'Show as table'} onClick={toggle}>
        {isTable ? (
          <IconSchema size={16} stroke={1.6} aria-hidden />
        ) : (
          <IconTable size={16} stroke={1.6} aria-hidden />
        )}
      </ActionIcon>
    </Tooltip>
  )
  if (isTable) return <TopologyTable topology={topology} facets={facets} end={viewToggle} />
  return (
    <Page>
      <MapView topology={topology} facets={facets} end={viewToggle} />
    </Page>
  )
}

interface ViewProps {
  readonly topology: Topology
  readonly facets: readonly Facet<LinkedService>[]
  readonly end: ReactNode
}

function MapView({ topology, facets, end }: ViewProps) {
  const connection = useClusterSelect((state) => state.connection)
  const [state, set] = useTableState(facetIds, defaultSort, true)
  const [selectedKey] = state.selected
  const selected = useMemo(() => parseItemKey(selectedKey), [selectedKey])
  const filter: Filter = useMemo(
    () => ({
      query: state.filter.trim(),
      stacks: (state.facets['stack'] ?? []).map((stack) => (stack === noStack ? '' : stack)),
      labels: state.facets['label'] ?? [],
      problems: state.facets['state'] !== undefined,
    }),
    [state.filter, state.facets],
  )
  const focus = useMemo(() => highlightOf(topology, selected, filter), [topology, selected, filter])

  // Keep the order of the map's items while the page is open, so that they do not move when the swarm changes.
  const [savedOrder, setSavedOrder] = useState(() => createItemOrder(topology))
  const itemOrder = useMemo(() => extendItemOrder(savedOrder, topology), [savedOrder, topology])
  if (itemOrder !== savedOrder) setSavedOrder(itemOrder)

  const [area, areaWidth, areaHeight] = useSize()
  const [width, availableHeight] = [areaWidth ?? 0, areaHeight ?? 0]
  // Ignore small height changes, so that the map does not jump when the operations tray opens or closes.
  const [stableHeight, setHeight] = useState(availableHeight)
  const height = Math.abs(availableHeight - stableHeight) > TRAY_HEIGHT_PX ? availableHeight : stableHeight
  if (height !== stableHeight) setHeight(height)
  const openStacks = useExpandedGroups(
    selected,
    stackOf(topology, selected),
    filteredStacks(topology, filter, focus),
  )
  const openZones = useExpandedGroups(selected, zoneOfItem(topology, selected), NO_EXPANDED_GROUPS)
  const layout = useMemo(
    () => (width === 0 ? null : layoutOf(topology, itemOrder, { width, height, openStacks, openZones })),
    [topology, itemOrder, width, height, openStacks, openZones],
  )

  const [top, setTop] = useState(0)
  const [renderAll, setRenderAll] = useState(false)
  const save = () => {
    // Off-screen rows are normally not rendered, but the export needs them.
    flushSync(() => setRenderAll(true))
    if (map.current !== null) saveSvg(map.current, `${connection.name}-topology`)
    setRenderAll(false)
  }

  const navigate = useNavigate()
  const map = useRef<SVGSVGElement>(null)
  const select = useCallback(
    (key: string | null) => set.setSelected(new Set(key === null ? [] : [key])),
    [set],
  )
  const href = useCallback((key: string) => pageOf(connection.id, parseItemKey(key)), [connection.id])
  const open = useCallback(
    (key: string) => {
      const to = href(key)
      if (to !== null) void navigate(to)
    },
    [href, navigate],
  )
  const isNarrow = width > 0 && width < 1040
  return (
    <>
      <TableToolbar
        title="Topology"
        placeholder="Find service or node"
        filter={state.filter}
        onFilter={set.setFilter}
        onEnterTable={() => map.current?.querySelector<SVGGElement>('[tabindex="0"]')?.focus()}
        rowCount={Math.max(topology.services.length, topology.nodes.length)}
        facets={facets}
        optionsOf={({ id }) => optionsOf(topology, id)}
        totalOf={() => topology.services.length}
        selected={state.facets}
        onFacet={set.setFacet}
        narrow={isNarrow}
        end={
          <>
            {focus !== null && !isNarrow && <Legend selected={selected} filter={filter} />}
            {isOutOfOrder(itemOrder, topology) && (
              <Tooltip label="Items were added or removed since you opened this page. Sort the map again.">
                <Button
                  size="xs"
                  variant="default"
                  leftSection={<IconRefresh size={13} stroke={1.8} aria-hidden />}
                  onClick={() => setSavedOrder(createItemOrder(topology))}
                >
                  Rearrange
                </Button>
              </Tooltip>
            )}
            {end}
            <Tooltip label="Save as SVG">
              <ActionIcon aria-label="Save as SVG" onClick={save}>
                <IconDownload size={16} stroke={1.6} aria-hidden />
              </ActionIcon>
            </Tooltip>
          </>
        }
      />
      <div
        className={classes.area}
        ref={area}
        onScroll={({ currentTarget }) =>
          setTop(Math.floor(currentTarget.scrollTop / SCROLL_STEP_PX) * SCROLL_STEP_PX)
        }
      >
        {layout !== null && (
          <TopologyMap
            topology={topology}
            layout={layout}
            from={renderAll ? 0 : top - SCROLL_STEP_PX}
            to={renderAll ? Infinity : top + availableHeight + 2 * SCROLL_STEP_PX}
            focus={focus}
            selected={selected}
            onSelect={select}
            onOpen={open}
            href={href}
            map={map}
          />
        )}
      </div>
      <SelectionBar topology={topology} selected={selected} onClear={() => select(null)} />
    </>
  )
}

const TRAY_HEIGHT_PX = 48
/** The map rerenders each time it is scrolled this far. */
const SCROLL_STEP_PX = 200
const NO_EXPANDED_GROUPS: readonly string[] = []

/**
 * Returns the stacks or zones to expand because they contain the selected item or match the filter. Selecting
 * an item that has no group leaves the previous group expanded.
 */
function useExpandedGroups(
  selected: MapItemRef | null,
  selectedGroup: string | null,
  filtered: readonly string[],
): ReadonlySet<string> {
  const [lastGroup, setLastGroup] = useState(selectedGroup)
  const current = selected === null ? null : (selectedGroup ?? lastGroup)
  if (current !== lastGroup) setLastGroup(current)
  const key = JSON.stringify([current, ...filtered])
  return useMemo(() => {
    const [first, ...rest]: readonly (string | null)[] = [current, ...filtered]
    return new Set([first, ...rest].filter((each) => each !== null && each !== undefined))
    // oxlint-disable-next-line react/exhaustive-deps -- `key` changes whenever one of the omitted dependencies changes
  }, [key])
}

function stackOf({ services }: Topology, selected: MapItemRef | null): string | null {
  if (selected?.kind === 'stack') return selected.id === '-' ? '' : selected.id
  if (selected?.kind !== 'service') return null
  return services.find(({ service }) => service.name === selected.id)?.stack ?? null
}

function zoneOfItem(topology: Topology, selected: MapItemRef | null): string | null {
  if (selected?.kind === 'zone') return selected.id === '-' ? '' : selected.id
  const node = selected?.kind === 'node' ? topology.nodes.find(({ id }) => id === selected.id) : undefined
  return node === undefined ? null : zoneOf(topology, node)
}

/**
 * Returns the stacks to expand because they match the filter. If a search matches more than three stacks, no
 * stack is expanded.
 */
function filteredStacks(
  { services }: Topology,
  { stacks, query, problems }: Filter,
  focus: MapHighlight | null,
): readonly string[] {
  if (stacks.length > 0) return stacks
  if ((query === '' && !problems) || focus === null) return NO_EXPANDED_GROUPS
  const found = [
    ...new Set(services.flatMap(({ service, stack }) => (focus.related.has(service.id) ? [stack] : []))),
  ]
  return found.length <= 3 ? found : NO_EXPANDED_GROUPS
}

function pageOf(connectionId: string, item: MapItemRef | null): string | null {
  switch (item?.kind) {
    case 'service':
      return address.service(connectionId, item.id)
    case 'node':
      return address.node(connectionId, item.id)
    case 'network':
      return address.network(connectionId, item.id)
    case 'stack':
      return item.id === idOfGroup('') ? null : address.stack(connectionId, item.id)
    default:
      return null
  }
}

const countUnhealthy = memoize((services: Topology['services']) => services.filter(isUnhealthy).length)

function optionsOf({ services, nodes }: Topology, facet: string): readonly FacetOption[] {
  const toCountedOptions = (values: readonly string[]) =>
    [...Map.groupBy(values, (value) => value)]
      .map(([value, all]) => ({ value, label: value, count: all.length }))
      .sort((a, b) => byName(a.value, b.value))
  if (facet === 'stack')
    return toCountedOptions(services.map(({ stack }) => (stack === '' ? noStack : stack)))
  if (facet === 'label') return toCountedOptions(nodes.flatMap(labelsOf))
  const unhealthy = countUnhealthy(services)
  const label = <StatusLabel status={unhealthy === 0 ? 'ok' : 'warn'}>Unhealthy</StatusLabel>
  return [{ value: 'problems', label, count: unhealthy }]
}

function Legend({ selected, filter }: { readonly selected: MapItemRef | null; readonly filter: Filter }) {
  const [stack] = filter.stacks
  const relatedLabel =
    selected?.kind === 'service'
      ? 'Shares a network'
      : selected === null || stack !== undefined
        ? stack !== undefined && filter.stacks.length === 1
          ? `Stack ${stack}`
          : 'Matches'
        : null
  return (
    <ul className={classes.legend} aria-label="Colors">
      {selected !== null && <LegendItem weight="chosen" word="Selected" />}
      {relatedLabel !== null && <LegendItem weight="near" word={relatedLabel} />}
      <LegendItem weight="other" word="Other" />
    </ul>
  )
}

const LegendItem = ({ weight, word }: { readonly weight: string; readonly word: string }) => (
  <li>
    <svg width="11" height="12" viewBox="0 0 11 12" aria-hidden="true">
      <path className={classes.cell} data-weight={weight} d="M5.5 0 10.7 3v6L5.5 12 .3 9V3Z" />
    </svg>
    {word}
  </li>
)
