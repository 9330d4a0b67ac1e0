// A dialog that frees disk space by pruning images and other unused objects. For each node, it lists the
// objects that will be removed or kept, with the reason.
import { Checkbox } from '@mantine/core'
import { useEffect, useMemo, useState } from 'react'
import { commandLine, type ActionOf } from '#shared/actions/index.ts'
import { allNodes, volumesConfirmation } from '#shared/actions/images.ts'
import {
  describePrune,
  planNodes,
  spaceCommands,
  defaultPruneOptions,
  type SpaceItem,
  type SpaceKind,
  type SpacePlan,
  type PruneOptions,
} from '#shared/storage/prunePlan.ts'
import type { ImageInventory } from '#shared/model/containers/image.ts'
import type { NodeMetrics } from '#shared/model/metrics.ts'
import type { NodeReadStatus } from '#shared/model/data/volume.ts'
import { useApi, useClient } from '#api/ApiProvider.tsx'
import { keepStreamOpen } from '#api/keepStreamOpen.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { Dash } from '#ui/Dash.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { formatAge, formatBytes, formatPlural } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import typography from '#ui/typography.module.css'
import { useNow } from '#ui/useNow.ts'
import { useDialogBlock } from '../actions/useDisabledReason.ts'
import { useRunActions } from '../actions/ActionForm.tsx'
import { useSaveAsRule } from '../actions/useSaveAsRule.tsx'
import { ScheduleOptions, TriggerMenuItems, TriggerPicker } from '../ruleTriggers/TriggerFields.tsx'
import { formatReadProgress } from '../nodeConnections/nodeHelpers.ts'
import classes from './FreeSpace.module.css'
import { PruneOptionsFields } from './PruneOptionsFields.tsx'
import { useImages } from './useImages.ts'
import { StoredImageName } from './StoredImageName.tsx'

export interface FreeSpaceDialogProps {
  readonly connectionId: string
  readonly control: DialogControl
}

type PruneAction = ActionOf<'image.prune'>

interface Disk {
  readonly used: number
  readonly total: number
}

export function FreeSpaceDialog({ connectionId, control }: FreeSpaceDialogProps) {
  const form = useFormState<{ options: PruneOptions; excluded: ReadonlySet<string> }>({
    initial: { options: defaultPruneOptions, excluded: new Set() },
  })
  const { options, excluded } = form.values
  const [selectedNodeId, setSelectedNodeId] = useState<string | null>(null)
  const { reading: inventory, isReading, error } = useImages(connectionId, options.volumes)
  const disks = useDisks(connectionId)
  const now = useNow()
  const plans = useMemo(
    () =>
      inventory === null
        ? []
        : planNodes(inventory, options, Date.parse(inventory.asOf)).toSorted((a, b) => b.bytes - a.bytes),
    [inventory, options],
  )
  const selectedPlans = useMemo(() => plans.filter(({ nodeId }) => !excluded.has(nodeId)), [plans, excluded])
  const bytes = sum(selectedPlans.map((plan) => plan.bytes))
  const commands = useMemo(() => spaceCommands(selectedPlans), [selectedPlans])
  const hasItems = selectedPlans.some(({ itemsToRemove }) => itemsToRemove.length > 0)
  const scheduledRule = useSaveAsRule(connectionId, control.close)
  const isScheduled = !options.volumes && scheduledRule.trigger.values.kind !== 'now'
  const isAllNodes = excluded.size === 0
  const ruleName = `Free space on ${isAllNodes ? 'all nodes' : formatPlural(selectedPlans.length, 'node')}`
  const title = isScheduled
    ? ruleName
    : `Free ${formatBytes(bytes)} on ${formatPlural(selectedPlans.length, 'node')}?`
  const { setTitle } = control
  useEffect(() => {
    setTitle(title)
    // `setTitle` is left out of the dependencies, because the effect must run only when the title changes.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [title])

  const createAction = (typedName: string): PruneAction => ({
    kind: 'image.prune',
    nodes: selectedPlans.map(({ nodeId }) => nodeId),
    ...options,
    typedName,
  })
  const run = useRunActions(connectionId, control.close)
  const blocked = useDialogBlock(connectionId, [createAction('')])
  const change = (patch: Partial<PruneOptions>): void => form.set({ options: { ...options, ...patch } })
  const shown = plans.find(({ nodeId }) => nodeId === selectedNodeId) ?? plans[0]
  const isReady = inventory !== null && inventory.ended
  return (
    <ConfirmForm
      onClose={control.close}
      onConfirm={(typed) => {
        const rule = { ...createAction(''), ...(isAllNodes ? { nodes: [allNodes] } : {}) }
        if (isScheduled) scheduledRule.save(ruleName, [rule])
        else run.run([createAction(typed.trim())])
      }}
      intro={
        isScheduled
          ? 'Each scheduled cleanup will remove the selected item types. The list shows what would be removed right now.'
          : describePrune(options)
      }
      commands={isScheduled ? commandLine(createAction('')) : commands}
      consequences={[
        { tone: 'ok', text: 'Each node is checked again just before it is cleaned.', detail: '' },
      ]}
      confirm={isScheduled ? 'Create rule' : `Free ${formatBytes(bytes)}`}
      confirmMenu={!options.volumes && <TriggerMenuItems trigger={scheduledRule.trigger} />}
      details={isScheduled && <ScheduleOptions trigger={scheduledRule.trigger} />}
      destructive={!isScheduled}
      typedName={options.volumes ? volumesConfirmation : null}
      busy={run.busy || scheduledRule.busy}
      blocked={blocked ?? (isReady && !hasItems && !isScheduled ? 'Nothing can be freed' : null)}
      waiting={
        !isReady ||
        (options.volumes && isReading) ||
        (isScheduled &&
          (scheduledRule.trigger.when === null ||
            scheduledRule.placement.isBlocked ||
            selectedPlans.length === 0))
      }
      note={
        inventory === null
          ? null
          : isReading
            ? formatReadProgress(inventory.nodes)
            : `Measured ${formatMeasuredAge(inventory, now)}.`
      }
      error={run.error ?? scheduledRule.error ?? error}
    >
      {inventory === null || plans.length === 0 ? (
        error === null && <LoadingRows label={formatReadProgress(inventory?.nodes ?? [])} rows={6} />
      ) : (
        <>
          <CleanupChoices reading={inventory} options={options} isRule={isScheduled} onChange={change} />
          <div className={classes.panes}>
            <NodeList
              plans={plans}
              missing={inventory.nodes.filter(({ state }) => state === 'failed')}
              disks={disks}
              excluded={excluded}
              onExcludedChange={form.field('excluded').onChange}
              shown={shown?.nodeId ?? ''}
              onShow={setSelectedNodeId}
            />
            {shown !== undefined && <NodePlan connectionId={connectionId} plan={shown} />}
          </div>
          {isScheduled && <TriggerPicker trigger={scheduledRule.trigger} />}
          {isScheduled && scheduledRule.placement.field}
        </>
      )}
    </ConfirmForm>
  )
}

const formatMeasuredAge = ({ asOf }: ImageInventory, now: number): string => {
  const age = formatAge(asOf, now)
  return age === 'now' ? 'just now' : `${age} ago`
}

const sum = (all: readonly number[]): number => all.reduce((total, each) => total + each, 0)

const toDiskEntries = ({ nodeId, diskUsed, diskTotal }: NodeMetrics): Array<[string, Disk]> =>
  diskUsed === null || !diskTotal ? [] : [[nodeId, { used: diskUsed, total: diskTotal }]]

/** Returns disk usage by node ID. Nodes without disk metrics are omitted. */
function useDisks(connectionId: string): ReadonlyMap<string, Disk> {
  const client = useClient()
  const { transportStatus } = useApi()
  const [disks, setDisks] = useState<ReadonlyMap<string, Disk>>(new Map())
  useEffect(
    () =>
      keepStreamOpen({
        transportStatus,
        open: (signal) => client.metrics.watch({ connectionId }, { signal }),
        onItem: ({ nodes }) => setDisks(new Map(nodes.flatMap(toDiskEntries))),
      }),
    [client, transportStatus, connectionId],
  )
  return disks
}

interface CleanupChoicesProps {
  readonly reading: ImageInventory
  readonly options: PruneOptions
  readonly isRule: boolean
  readonly onChange: (patch: Partial<PruneOptions>) => void
}

/** Shows a checkbox for each resource type, with the disk space that pruning that type would free. */
function CleanupChoices({ reading: inventory, options, isRule, onChange }: CleanupChoicesProps) {
  const itemsByKind = useMemo(() => {
    const all: PruneOptions = {
      images: 'unused',
      uncertain: true,
      buildCache: true,
      allBuildCache: true,
      containers: true,
      stopped: true,
      networks: true,
      volumes: true,
      keepHours: options.keepHours,
    }
    const now = Date.parse(inventory.asOf)
    const findRemovedItems = (pruneOptions: PruneOptions): SpaceItem[] =>
      planNodes(inventory, pruneOptions, now).flatMap((plan) => plan.itemsToRemove)
    const removableItems = findRemovedItems(all)
    const filterByKind = (kind: SpaceKind, items = removableItems): SpaceItem[] =>
      items.filter((each) => each.kind === kind)
    const withoutUncertainImages = findRemovedItems({ ...all, uncertain: false })
    const withoutStoppedContainers = findRemovedItems({ ...all, stopped: false })
    return {
      images: filterByKind('image', withoutUncertainImages),
      uncertain: filterByKind('image').filter(
        ({ id }) => !filterByKind('image', withoutUncertainImages).some((each) => each.id === id),
      ),
      buildCache: filterByKind('buildCache'),
      containers: filterByKind('container', withoutStoppedContainers),
      stopped: filterByKind('container').filter(
        ({ id }) => !filterByKind('container', withoutStoppedContainers).some((each) => each.id === id),
      ),
      networks: filterByKind('network'),
      volumes: filterByKind('volume'),
    }
  }, [inventory, options.keepHours])
  return (
    <div className={classes.options}>
      <PruneOptionsFields value={options} found={itemsByKind} isRule={isRule} onChange={onChange} />
    </div>
  )
}

interface NodeListProps {
  readonly plans: readonly SpacePlan[]
  readonly missing: readonly NodeReadStatus[]
  readonly disks: ReadonlyMap<string, Disk>
  readonly excluded: ReadonlySet<string>
  readonly onExcludedChange: (excluded: ReadonlySet<string>) => void
  readonly shown: string
  readonly onShow: (nodeId: string) => void
}

function NodeList({ plans, missing, disks, excluded, onExcludedChange, shown, onShow }: NodeListProps) {
  const toggle = (nodeId: string): void => {
    const next = new Set(excluded)
    if (!next.delete(nodeId)) next.add(nodeId)
    onExcludedChange(next)
  }
  return (
    <div className={classes.list}>
      <div className={classes.head}>
        <span>Node</span>
        <span>Reclaimable / Free after cleanup</span>
      </div>
      <ul>
        {plans.map(({ nodeId, hostname, bytes }) => (
          <li key={nodeId} data-shown={nodeId === shown || undefined}>
            <Checkbox
              aria-label={`Free space on ${hostname}`}
              checked={!excluded.has(nodeId)}
              onChange={() => toggle(nodeId)}
            />
            <button type="button" aria-pressed={nodeId === shown} onClick={() => onShow(nodeId)}>
              <b className={classes.name}>{hostname}</b>
              <DiskBar disk={disks.get(nodeId)} freedBytes={excluded.has(nodeId) ? 0 : bytes} />
              <b className={classes.amount}>{formatBytes(bytes)}</b>
              <span className={classes.free}>
                {formatFreeAfter(disks.get(nodeId), excluded.has(nodeId) ? 0 : bytes)}
              </span>
            </button>
          </li>
        ))}
        {missing.map(({ nodeId, hostname, error }) => (
          <li key={nodeId} title={error?.message}>
            <Checkbox aria-label={`Free space on ${hostname}`} checked={false} disabled readOnly />
            <span className={classes.missing}>
              <b className={classes.name}>{hostname}</b> {error?.message}
            </span>
          </li>
        ))}
      </ul>
    </div>
  )
}

const formatFreeAfter = (disk: Disk | undefined, freedBytes: number): string =>
  disk === undefined ? '' : formatBytes(Math.min(disk.total, disk.total - disk.used + freedBytes))

/** Shows disk usage, and highlights the part that will be freed. */
function DiskBar({ disk, freedBytes }: { readonly disk: Disk | undefined; readonly freedBytes: number }) {
  if (disk === undefined)
    return (
      <span className={classes.bar} data-unknown>
        <Dash label="disk not measured" />
      </span>
    )
  const used = (disk.used / disk.total) * 100
  const freedPercent = Math.min(used, (freedBytes / disk.total) * 100)
  return (
    <span className={classes.bar} aria-hidden="true">
      <span style={{ width: `${used - freedPercent}%` }} />
      <span data-freed style={{ width: `${freedPercent}%` }} />
    </span>
  )
}

function NodePlan({ connectionId, plan }: { readonly connectionId: string; readonly plan: SpacePlan }) {
  const { hostname, itemsToRemove, itemsToKeep, bytes } = plan
  return (
    <div className={classes.plan} tabIndex={0} role="region" aria-label={`Plan for ${hostname}`}>
      <Items
        connectionId={connectionId}
        title={`Will be removed from ${hostname}`}
        note={formatBytes(bytes)}
        items={itemsToRemove}
        sign="–"
      />
      <Items
        connectionId={connectionId}
        title={`Will stay on ${hostname}`}
        note={formatPlural(itemsToKeep.filter(({ kind }) => kind === 'image').length, 'image')}
        items={itemsToKeep}
        sign="="
      />
    </div>
  )
}

interface ItemsProps {
  readonly connectionId: string
  readonly title: string
  readonly note: string
  readonly items: readonly SpaceItem[]
  readonly sign: '–' | '='
}

function Items({ connectionId, title, note, items, sign }: ItemsProps) {
  return (
    <SimpleTable
      rows={groupContainers(items)}
      rowId={(item) => `${item.kind} ${item.id}`}
      caption={
        <>
          <b>{title}</b> {note}
        </>
      }
      overflow="ellipsis"
      className={classes.items}
      columns={[
        {
          width: 18,
          className: classes.sign,
          cellProps: () => ({ 'aria-hidden': true, 'data-removed': sign === '–' || undefined }),
          render: () => sign,
        },
        {
          cellProps: (item) => ({ title: item.name }),
          width: '48%',
          render: (item) =>
            item.kind === 'image' ? (
              <StoredImageName
                connectionId={connectionId}
                image={withoutRegistry(item.name)}
                references={item.references ?? []}
              />
            ) : (
              item.name
            ),
        },
        {
          className: typography.muted,
          cellProps: (item) => ({ title: item.why }),
          render: (item) => item.why,
        },
        { align: 'right', width: 74, render: (item) => (item.bytes > 0 ? formatBytes(item.bytes) : '') },
      ]}
    />
  )
}

/** Strips the registry from an image name, so that the tag fits in the column. */
const withoutRegistry = (name: string): string => name.replace(/^[^/]*[.:][^/]*\/(?=.)/, '')

/**
 * Shows one row for all containers that have the same reason to be removed or kept. Individual container
 * names are not useful here.
 */
function groupContainers(items: readonly SpaceItem[]): readonly SpaceItem[] {
  const containers = items.filter(({ kind }) => kind === 'container')
  const rest = items
    .filter(({ kind }) => kind !== 'container')
    .map((item) =>
      item.kind === 'buildCache'
        ? {
            ...item,
            id: item.why,
            name: `${item.name}, ${formatPlural(item.count ?? 1, 'entry', 'entries')}`,
          }
        : item,
    )
  const byReason = [...Map.groupBy(containers, ({ why }) => why.replace(/\d+ \w+ ago$/, 'a moment ago'))]
  return [
    ...rest,
    ...byReason.map(([why, group]): SpaceItem => ({
      kind: 'container',
      id: why,
      name: formatPlural(group.length, 'stopped container'),
      bytes: sum(group.map((each) => each.bytes)),
      why,
    })),
  ].toSorted((a, b) => b.bytes - a.bytes)
}
