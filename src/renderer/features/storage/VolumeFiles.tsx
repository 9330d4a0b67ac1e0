import type { Volume } from '#shared/model/data/volume.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { MountFiles } from '../files/MountFiles.tsx'
import { findVolumeNodes } from '../files/mountNodes.ts'

interface VolumeFilesProps {
  readonly volume: Volume
  /** Whether every node has been read. */
  readonly isComplete: boolean
}

export function VolumeFiles({ volume, isComplete }: VolumeFilesProps) {
  const { name, on, kind } = volume
  const connectionId = useConnectionId()
  const nodes = useClusterSelect((state) => state.nodes)
  const isInUse = on.some(({ users }) => users.some(({ running }) => running))
  const old = on.flatMap(({ isOld, hostname }) => (isOld ? hostname : []))
  return (
    <MountFiles
      name={name}
      pageUrl={address.volumeFiles(connectionId, name)}
      locate={(node) => ({ kind: 'volume', volume: name, node })}
      nodeIds={isComplete || isInUse ? findVolumeNodes(volume, nodes) : null}
      nodeHint={
        old.length > 0
          ? `Old copy: ${old.join(', ')}`
          : kind === 'local'
            ? 'Each node has its own copy of this volume.'
            : undefined
      }
    />
  )
}
