// Lists the images on all reachable nodes.
import { Button } from '@mantine/core'
import { IconDownload, IconTrash } from '@tabler/icons-react'
import { useCallback, useMemo } from 'react'
import { planNodes, defaultPruneOptions } from '#shared/storage/prunePlan.ts'
import type { Image, ImageInventory, NewerTag } from '#shared/model/containers/image.ts'
import type { NodeReadStatus } from '#shared/model/data/volume.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { Dash } from '#ui/Dash.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { formatBytes, formatCount } from '#ui/format.ts'
import { imageLength } from '#ui/ImageName.tsx'
import { Logo } from '#ui/logo/Logo.tsx'
import { ListPage } from '#ui/page/ListPage.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column, Facet } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import typography from '#ui/typography.module.css'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { UnreachableNodesNotice } from '../nodeConnections/UnreachableNodesNotice.tsx'
import { formatReadProgress } from '../nodeConnections/nodeHelpers.ts'
import { FreeSpaceDialog } from './FreeSpaceDialog.tsx'
import classes from './Images.module.css'
import { PullDialog } from './PullDialog.tsx'
import { ImagePresenceCells } from './ImagePresenceCells.tsx'
import { imageStatus, isRebuilt, registryOf, formatRollbackUse, usersOf } from './imageLabels.ts'
import { useImages, useNewerTags } from './useImages.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { useActionItem } from '../actions/useActionItem.ts'
import { StoredImageName } from './StoredImageName.tsx'

/** `newer` holds the result of checking the registry for a newer tag. It is undefined before the check. */
type ImageRow = Image & { readonly isLoading: boolean; readonly newer: NewerTag | undefined }

const idOf = ({ id }: Image): string => id
const nameOf = ({ name }: Image): string => name
const byName = { column: 'image', descending: false } as const
const newerFacetValue = 'Newer'
/** The "Used by" column lists at most this many names. The table filter also searches the omitted names. */
const MAX_LINKED_USERS = 8
const MAX_TOOLTIP_USERS = 40

export function ImagesPage() {
  const connectionId = useConnectionId()
  const { reading, isReading, error, refresh } = useImages(connectionId)
  const newer = useNewerTags(connectionId, reading)
  const services = useClusterSelect((state) => state.services.map(({ name }) => name).join('\n'))
  const nodes = reading?.nodes
  const columns = useMemo(
    () => imageColumns({ connectionId, nodes: nodes ?? [], services: new Set(services.split('\n')) }),
    [connectionId, nodes, services],
  )
  const rows = useMemo(
    () =>
      (reading?.images ?? []).map((image): ImageRow => ({
        ...image,
        newer: newer.get(image.name),
        isLoading: !reading?.ended,
      })),
    [reading, newer],
  )
  const blocked = useDisabledReason()
  const bulk = useCallback((images: readonly ImageRow[]) => <RemoveSelectedButton images={images} />, [])
  const isInitialLoad = reading === null || (!reading.ended && reading.images.length === 0)
  const pull = (image: string) =>
    openDialog('Pull an image', ({ close, setTitle }) => (
      <PullDialog
        image={image}
        connectionId={connectionId}
        nodes={nodes ?? []}
        onTitle={setTitle}
        onClose={close}
      />
    ))
  const menu = (image: Image) => <MenuItems image={image} onPull={() => pull(image.name)} />
  const openFreeSpaceDialog = () =>
    openDialog(
      'Free space',
      (control) => <FreeSpaceDialog connectionId={connectionId} control={control} />,
      900,
    )
  return (
    <ListPage
      title="Images"
      rows={rows}
      columns={columns}
      facets={facets}
      rowId={idOf}
      rowName={nameOf}
      defaultSort={byName}
      menu={menu}
      bulk={bulk}
      error={error}
      errorTitle="The images could not be read."
      onRetry={refresh}
      loading={isInitialLoad ? formatReadProgress(reading?.nodes ?? []) : null}
      create={
        <>
          <DisabledReason reason={blocked}>
            <Button
              variant="default"
              leftSection={<IconDownload size={14} stroke={1.6} aria-hidden />}
              onClick={() => pull('')}
            >
              Pull…
            </Button>
          </DisabledReason>
          <DisabledReason reason={blocked}>
            <Button
              variant="default"
              leftSection={<IconTrash size={14} stroke={1.6} aria-hidden />}
              onClick={openFreeSpaceDialog}
            >
              Free space…
            </Button>
          </DisabledReason>
        </>
      }
      empty={<EmptyState title="No images">Nodes pull an image when a task first needs it.</EmptyState>}
    >
      {reading !== null && (
        <UnreachableNodesNotice
          connectionId={connectionId}
          nodes={reading.nodes}
          subject="images"
          onRetry={refresh}
        />
      )}
      {reading !== null && !isInitialLoad && <Footer reading={reading} isReading={isReading} newer={newer} />}
    </ListPage>
  )
}

function MenuItems({ image, onPull }: { readonly image: Image; readonly onPull: () => void }) {
  const { id, name, tagged } = image
  const opens = useActionItem()
  const pullReason = useDisabledReason() ?? (tagged ? null : 'This image has no tag')
  return (
    <ActionMenuItems
      actions={[
        { label: 'Pull…', icon: IconDownload, disabledReason: pullReason, run: onPull },
        {
          label: 'Remove…',
          icon: IconTrash,
          isDestructive: true,
          ...opens({ kind: 'image.remove', images: [{ id, name }] }),
        },
      ]}
    />
  )
}

function RemoveSelectedButton({ images }: { readonly images: readonly Image[] }) {
  return (
    <ActionButton
      size="xs"
      color="red"
      action={{ kind: 'image.remove', images: images.map(({ id, name }) => ({ id, name })) }}
    >
      Remove…
    </ActionButton>
  )
}

interface FooterProps {
  readonly reading: ImageInventory
  readonly isReading: boolean
  readonly newer: ReadonlyMap<string, NewerTag>
}

function Footer({ reading, isReading, newer }: FooterProps) {
  const { images, spaces, nodes, asOf } = reading
  const uniqueBytes = sum(images.map(({ sizeBytes }) => sizeBytes))
  const plans = useMemo(() => planNodes(reading, defaultPruneOptions, Date.parse(reading.asOf)), [reading])
  const largest = plans.toSorted((a, b) => b.bytes - a.bytes)[0]
  const oldestCheckAt = [...newer.values()].map(({ lookedUpAt }) => lookedUpAt).toSorted()[0]
  return (
    <div className={classes.foot}>
      <span>
        {formatBytes(uniqueBytes)} of unique images,{' '}
        <b>{formatBytes(sum(spaces.map(({ imageBytes }) => imageBytes)))}</b> across all nodes
      </span>
      {largest !== undefined && largest.bytes > 0 && (
        <span>
          <b>{formatBytes(sum(plans.map(({ bytes }) => bytes)))}</b> can be freed (the largest amount is on{' '}
          {largest.hostname})
        </span>
      )}
      <span className={classes.footEnd} role="status">
        {isReading ? (
          formatReadProgress(nodes)
        ) : (
          <>
            {nodes.filter(({ state }) => state === 'read').length} of {nodes.length} nodes scanned{' '}
            <RelativeTime at={asOf} suffix="ago" />
            {oldestCheckAt !== undefined && (
              <>
                ; checked for updates <RelativeTime at={oldestCheckAt} suffix="ago" />
              </>
            )}
          </>
        )}
      </span>
    </div>
  )
}

const sum = (all: readonly number[]): number => all.reduce((total, each) => total + each, 0)

const facets: ReadonlyArray<Facet<ImageRow>> = [
  {
    id: 'status',
    label: 'Status',
    kind: 'joined',
    of: (image) => {
      const isOutdated = (image.newer?.tag ?? null) !== null || isRebuilt(image, image.newer)
      return [imageStatus(image).word, ...(isOutdated ? [newerFacetValue] : [])]
    },
    order: ['In use', 'Unused', newerFacetValue, 'Kept', 'Untagged'],
  },
  {
    id: 'node',
    label: 'Node',
    kind: 'menu',
    of: ({ on }) => on.map(({ hostname }) => hostname),
  },
  { id: 'registry', label: 'Registry', kind: 'menu', of: registryOf },
]

interface ColumnOptions {
  readonly connectionId: string
  readonly nodes: readonly NodeReadStatus[]
  /** Service names, used to distinguish services from standalone containers in the "Used by" column. */
  readonly services: ReadonlySet<string>
}

function imageColumns({ connectionId, nodes, services }: ColumnOptions): ReadonlyArray<Column<ImageRow>> {
  return [
    {
      id: 'status',
      label: 'Status',
      width: 112,
      sortBy: (image) => imageStatus(image).word,
      cell: (image) => {
        const { status, word } = imageStatus(image)
        return <StatusLabel status={status}>{word}</StatusLabel>
      },
    },
    {
      id: 'image',
      label: 'Image',
      width: 290,
      characters: ({ name, otherNames }) => imageLength(name) + (otherNames.length > 0 ? 7 : 3),
      hideable: false,
      // Untagged images sort last.
      sortBy: ({ name, tagged }) => (tagged ? name : null),
      text: ({ name, otherNames }) => [name, ...otherNames].join(' '),
      cell: ({ name, otherNames, on }) => (
        <span title={[name, ...otherNames].join('\n')}>
          <Logo image={name} />
          <StoredImageName
            connectionId={connectionId}
            image={name}
            references={on.flatMap((each) => each.references)}
            reservedPx={24}
          />
          {otherNames.length > 0 && <span className={typography.faint}> +{otherNames.length}</span>}
        </span>
      ),
    },
    {
      id: 'size',
      label: 'Size',
      width: 74,
      align: 'right',
      sortBy: ({ sizeBytes }) => sizeBytes,
      cell: ({ sizeBytes }) => formatBytes(sizeBytes),
    },
    {
      id: 'nodes',
      label: 'Nodes',
      width: nodes.length <= 12 ? 74 + nodes.length * 10 : 90,
      priority: 1,
      sortBy: ({ on }) => new Set(on.map(({ nodeId }) => nodeId)).size,
      text: ({ on }) => on.map(({ hostname }) => hostname).join(' '),
      cell: ({ on }) => <ImagePresenceCells nodes={nodes} on={new Set(on.map(({ nodeId }) => nodeId))} />,
    },
    {
      id: 'users',
      label: 'Used by',
      width: 150,
      characters: (image) => (usersOf(image).join(', ') || (formatRollbackUse(image) ?? '')).length,
      sortBy: (image) => usersOf(image).join(', ') || null,
      text: (image) => usersOf(image).join(' '),
      cell: (image) => {
        const users = usersOf(image)
        const rollback = formatRollbackUse(image)
        if (users.length === 0)
          return rollback === null ? (
            <Dash label="nothing" />
          ) : (
            <span className={typography.faint} title={rollback}>
              {rollback}
            </span>
          )
        return (
          <span
            title={[
              ...users.slice(0, MAX_TOOLTIP_USERS),
              ...(users.length > MAX_TOOLTIP_USERS ? ['…'] : []),
            ].join('\n')}
          >
            {users.length > MAX_LINKED_USERS && `${formatCount(users.length)}: `}
            {users.slice(0, MAX_LINKED_USERS).map((name, index) => (
              <span key={name}>
                {index > 0 && ', '}
                {services.has(name) ? (
                  <RowLink to={address.service(connectionId, name)} className="quiet">
                    {name}
                  </RowLink>
                ) : (
                  name
                )}
              </span>
            ))}
            {users.length > MAX_LINKED_USERS && ', …'}
          </span>
        )
      },
    },
    {
      id: 'newer',
      label: 'Newer version',
      width: 144,
      priority: 2,
      sortBy: ({ newer }) => newer?.tag ?? null,
      cell: (image) => <NewerVersion image={image} />,
    },
    {
      id: 'built',
      label: 'Built',
      width: 76,
      align: 'right',
      priority: 3,
      sortBy: ({ createdAt }) => (createdAt === null ? null : -Date.parse(createdAt)),
      cell: ({ createdAt }) =>
        createdAt === null ? <Dash label="unknown" /> : <RelativeTime at={createdAt} />,
    },
  ]
}

function NewerVersion({ image }: { readonly image: ImageRow }) {
  const { newer } = image
  if (newer === undefined) return <Dash label="not checked" />
  if (newer.error !== null)
    return (
      <span title={newer.error.message} className={typography.faint}>
        – {newer.error.code === 'registry.refused' ? 'login required' : 'unreachable'}
      </span>
    )
  if (newer.tag !== null)
    return (
      <span>
        <span className={typography.mono}>{newer.tag}</span>{' '}
        <span className={typography.faint}>{newer.step}</span>
      </span>
    )
  if (isRebuilt(image, newer))
    return <span title={`The registry has a newer build of ${image.name}.`}>Newer build</span>
  return <span className={typography.faint}>Up to date</span>
}
