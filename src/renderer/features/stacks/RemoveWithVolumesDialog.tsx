// A dialog that removes a stack or an app, and optionally its volumes. Each node reports its volumes
// separately, so the list grows while the dialog is open.
import { Checkbox } from '@mantine/core'
import { useEffect, useMemo, useState } from 'react'
import type { Client } from '#shared/contract/index.ts'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { listStackVolumes, type StackVolume } from '#shared/compose/stackVolumes.ts'
import type { ActionInput } from '#shared/actions/index.ts'
import { isPreviewVolume, readPreviewMark } from '#shared/apps/appPreviews.ts'
import type { Volume, VolumeInventory } from '#shared/model/data/volume.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useLiveCluster } from '#api/clusterHooks.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { formatList } from '#ui/format.ts'
import typography from '#ui/typography.module.css'
import { isOlderVolume } from './olderVolumes.ts'
import { useDeployedSource } from './useDeployedSource.ts'
import classes from './StackPage.module.css'
import { ActionForm } from '../actions/ActionForm.tsx'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type RemoveAction = Extract<ActionInput, { readonly kind: 'stack.remove' | 'app.remove' }>

export interface RemoveWithVolumesDialogProps extends Omit<ActionDialogProps, 'actions'> {
  /** An undo sets `volumes` to an empty list. The dialog then offers only the volumes that the deploy created. */
  readonly action: RemoveAction
}

interface VolumeOption {
  readonly key: string
  readonly node: string
  readonly hostname: string
  readonly name: string
  readonly description: string | undefined
}

export function RemoveWithVolumesDialog({ action: removal, ...common }: RemoveWithVolumesDialogProps) {
  const { connectionId } = common
  const inventory = useVolumes(connectionId)
  const form = useFormState<{ selectedKeys: readonly string[] }>({ initial: { selectedKeys: [] } })
  const { selectedKeys } = form.values
  const cluster = useLiveCluster(connectionId)
  const service = cluster?.get().services.find(({ name }) => name === nameOf(removal))
  const isPreview = removal.kind === 'app.remove' && readPreviewMark(service?.labels ?? {}) !== null
  const source = useDeployedSource(connectionId, nameOf(removal))
  // Volumes that belong to a preview environment are always removed, so they are not offered as options.
  const volumeOptions = useMemo(() => {
    const { services = [], networks = [] } = cluster?.get() ?? {}
    const members =
      removal.kind === 'app.remove'
        ? services.filter(({ name }) => name === removal.app)
        : [...services, ...networks].filter(({ stack }) => stack === removal.stack)
    return volumesOf(inventory?.volumes ?? [], removal, members, source).filter(
      ({ name }) => !isPreview || !isPreviewVolume(nameOf(removal), name),
    )
  }, [cluster, inventory, removal, isPreview, source])
  const actions = useMemo<readonly [RemoveAction]>(
    () => [
      {
        ...removal,
        volumes: volumeOptions.flatMap(({ key, node, name }) =>
          selectedKeys.includes(key) ? [{ node, name }] : [],
        ),
      },
    ],
    [removal, volumeOptions, selectedKeys],
  )
  const failedNodes = inventory?.nodes.filter((node) => node.state === 'failed') ?? []
  return (
    <ActionForm {...common} actions={actions} confirm={`Remove ${nameOf(removal)}`} hasField={false}>
      {volumeOptions.length > 0 && (
        <fieldset className={classes.volumes}>
          <legend>Also remove these volumes and their data</legend>
          {volumeOptions.map(({ key, hostname, name, description }) => (
            <Checkbox
              key={key}
              label={`${name} on ${hostname}`}
              description={description}
              checked={selectedKeys.includes(key)}
              onChange={(event) => {
                const { checked } = event.currentTarget
                form.set({
                  selectedKeys: checked
                    ? [...selectedKeys, key]
                    : selectedKeys.filter((each) => each !== key),
                })
              }}
            />
          ))}
        </fieldset>
      )}
      {inventory !== null && !inventory.ended && (
        <p className={typography.note}>Loading volumes from the nodes.</p>
      )}
      {failedNodes.length > 0 && (
        <p className={typography.note}>
          Volumes on {formatList(failedNodes.map((node) => node.hostname))} could not be listed and will not
          be removed.
        </p>
      )}
    </ActionForm>
  )
}

const nameOf = (action: RemoveAction): string => (action.kind === 'app.remove' ? action.app : action.stack)

/** A volume belongs to an app if it is mounted only by the app's service or its canary (`<app>-next`). */
const listAppVolumes = (app: string, volumes: readonly Volume[]): StackVolume[] =>
  volumes
    .filter(
      ({ services }) =>
        services.length > 0 && services.every(({ name }) => [app, `${app}-next`].includes(name)),
    )
    .flatMap(({ name, on }) => on.map((copy) => ({ ...copy, name, owner: 'own' })))

function volumesOf(
  volumes: readonly Volume[],
  action: RemoveAction,
  members: ReadonlyArray<{ readonly createdAt: string }>,
  source: StackSource | undefined,
): readonly VolumeOption[] {
  const target = nameOf(action)
  const copies =
    action.kind === 'app.remove' ? listAppVolumes(target, volumes) : listStackVolumes(target, volumes, source)
  return copies.flatMap((copy) => {
    const { nodeId, hostname, name, owner, folder } = copy
    const isOlder = isOlderVolume(copy, members)
    const isNew = isOlder === false && owner !== 'external'
    if (owner === 'shared' || (action.volumes?.length === 0 && !isNew)) return []
    const description = [
      folder && `Holds the mounted folder ${folder}`,
      isOlder && `Existed before ${target} was deployed`,
      owner === 'external' && 'External',
    ].find((each) => typeof each === 'string')
    return { key: `${nodeId} ${name}`, node: nodeId, hostname, name, description }
  })
}

/** Returns the volumes that the nodes have reported so far, or null if no response has arrived. */
function useVolumes(connectionId: string): VolumeInventory | null {
  const client = useClient()
  const [inventory, setInventory] = useState<VolumeInventory | null>(null)
  useEffect(() => {
    const controller = new AbortController()
    // If listing the volumes fails, the dialog still works but has no volumes to select.
    watchVolumes(client, connectionId, controller.signal, setInventory).catch(() => {})
    return () => controller.abort()
  }, [client, connectionId])
  return inventory
}

async function watchVolumes(
  client: Client,
  connectionId: string,
  signal: AbortSignal,
  onInventory: (inventory: VolumeInventory) => void,
): Promise<void> {
  for await (const next of client.volumes.read({ connectionId }, { signal })) onInventory(next)
}
