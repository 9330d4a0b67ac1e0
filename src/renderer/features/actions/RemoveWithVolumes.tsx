// Removes a stack or an app, and optionally its volumes. Volumes appear as their nodes respond.
import { Checkbox } from '@mantine/core'
import { useEffect, useMemo, useState } from 'react'
import type { Client } from '../../../shared/contract/index.ts'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { isOwnVolume, markIn } from '../../../shared/apps/appPreviews.ts'
import type { Volume, VolumesReading } from '../../../shared/model/volume.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useLiveCluster } from '../../api/cluster.ts'
import { formatList } from '../../ui/format.ts'
import typography from '../../ui/typography.module.css'
import classes from '../stacks/StackPage.module.css'
import { ActionForm } from './ActionForm.tsx'

type Remove = Extract<ActionInput, { readonly kind: 'stack.remove' | 'app.remove' }>

export interface RemoveWithVolumesProps {
  readonly connectionId: string
  readonly action: Remove
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

interface Offered {
  readonly key: string
  readonly node: string
  readonly hostname: string
  readonly name: string
}

export function RemoveWithVolumes({ action: asked, ...common }: RemoveWithVolumesProps) {
  const { connectionId } = common
  const reading = useVolumes(connectionId)
  const [chosen, setChosen] = useState<readonly string[]>([])
  const service = useLiveCluster(connectionId)
    ?.get()
    .services.find(({ name }) => name === nameOf(asked))
  const isPreview = asked.kind === 'app.remove' && markIn(service?.labels ?? {}) !== null
  // A preview environment's own volumes are always removed.
  const offered = useMemo(
    () => volumesOf(reading, asked).filter(({ name }) => !isPreview || !isOwnVolume(nameOf(asked), name)),
    [reading, asked, isPreview],
  )
  const actions = useMemo<readonly [Remove]>(
    () => [
      {
        ...asked,
        volumes: offered.flatMap(({ key, node, name }) => (chosen.includes(key) ? [{ node, name }] : [])),
      },
    ],
    [asked, offered, chosen],
  )
  const unread = reading?.nodes.filter((node) => node.state === 'failed') ?? []
  return (
    <ActionForm {...common} actions={actions} confirm={`Remove ${nameOf(asked)}`} hasField={false}>
      {offered.length > 0 && (
        <fieldset className={classes.volumes}>
          <legend>Volumes to remove with their data</legend>
          {offered.map(({ key, hostname, name }) => (
            <Checkbox
              key={key}
              label={`${name} on ${hostname}`}
              checked={chosen.includes(key)}
              onChange={(event) => {
                const { checked } = event.currentTarget
                setChosen((last) => (checked ? [...last, key] : last.filter((each) => each !== key)))
              }}
            />
          ))}
        </fieldset>
      )}
      {reading !== null && !reading.ended && (
        <p className={typography.note}>Loading volumes from the nodes.</p>
      )}
      {unread.length > 0 && (
        <p className={typography.note}>
          Volumes on {formatList(unread.map((node) => node.hostname))} could not be listed and will not be
          removed.
        </p>
      )}
    </ActionForm>
  )
}

const nameOf = (action: Remove): string => (action.kind === 'app.remove' ? action.app : action.stack)

/** For an app, only volumes that no other service mounts. */
function isOwn({ stack, services }: Volume, action: Remove): boolean {
  if (action.kind === 'stack.remove') return stack === action.stack
  const { app } = action
  return services.length > 0 && services.every(({ name }) => name === app || name === `${app}-next`)
}

function volumesOf(reading: VolumesReading | null, action: Remove): readonly Offered[] {
  const own = reading?.volumes.filter((volume) => isOwn(volume, action)) ?? []
  return own.flatMap(({ name, on }) =>
    on.map(({ nodeId, hostname }) => ({ key: `${nodeId} ${name}`, node: nodeId, hostname, name })),
  )
}

/** Updates as nodes respond. Null before the first response, or if the request fails. */
function useVolumes(connectionId: string): VolumesReading | null {
  const client = useClient()
  const [reading, setReading] = useState<VolumesReading | null>(null)
  useEffect(() => {
    const stop = new AbortController()
    // On failure, the removal still works, but offers no volumes.
    follow(client, connectionId, stop.signal, setReading).catch(() => {})
    return () => stop.abort()
  }, [client, connectionId])
  return reading
}

async function follow(
  client: Client,
  connectionId: string,
  signal: AbortSignal,
  onReading: (reading: VolumesReading) => void,
): Promise<void> {
  for await (const next of client.volumes.read({ connectionId }, { signal })) onReading(next)
}
