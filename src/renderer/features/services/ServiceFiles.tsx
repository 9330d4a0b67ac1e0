// The files in a service's volumes and host folders. They are available even if no task is running.
import { useQuery } from '@tanstack/react-query'
import { Link, useSearchParams } from 'react-router'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { serviceInspectQuery } from '#api/queries.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { BarSelect, MountFiles } from '../files/MountFiles.tsx'
import { findHostFolderNodes, findTaskNodes, findVolumeNodes } from '../files/mountNodes.ts'
import { useVolumes } from '../storage/useVolumes.ts'
import { findBrowsableMounts } from './browsableMounts.ts'
import { slotKeyOf } from './resolveTask.ts'

interface ServiceFilesProps {
  readonly service: Service
  /** Includes stopped tasks. Null while loading. */
  readonly tasks: readonly Task[] | null
}

export function ServiceFiles({ service, tasks }: ServiceFilesProps) {
  const connectionId = useConnectionId()
  const nodes = useClusterSelect((state) => state.nodes)
  const [search, setSearch] = useSearchParams()
  const spec = useQuery(serviceInspectQuery(useClient(), connectionId, service.id))
  const volumes = useVolumes(connectionId, false)
  if (spec.data === undefined && spec.error !== null)
    return (
      <LoadError
        error={spec.error}
        errorTitle="The mounts could not be read."
        onRetry={() => void spec.refetch()}
      />
    )
  if (spec.data === undefined || tasks === null) return <LoadingRows label="Loading mounts" />

  const mounts = findBrowsableMounts(spec.data)
  const mount = mounts.find(({ target }) => target === search.get('mount')) ?? mounts[0]
  if (mount === undefined) {
    const task = tasks.find(({ phase }) => phase === 'running')
    return (
      <EmptyState title="No volumes or host folders">
        {service.name} mounts no named volume and no host folder with data.{' '}
        {task !== undefined && (
          <Link to={address.task(connectionId, service.name, slotKeyOf(task), 'files')}>
            Show the files of {task.name}
          </Link>
        )}
      </EmptyState>
    )
  }

  const { source, target } = mount
  const isBind = mount.type === 'bind'
  const taskNodes = findTaskNodes(tasks).filter((nodeId) => nodes.some(({ id }) => id === nodeId))
  const lastNode = nodes.find(({ id }) => id === taskNodes[0])
  if (!isBind && lastNode === undefined && volumes.reading === null && volumes.error !== null)
    return (
      <LoadError
        error={volumes.error}
        errorTitle="The volumes could not be read."
        onRetry={volumes.refresh}
      />
    )
  const findNodes = () => {
    if (isBind) return findHostFolderNodes(taskNodes, nodes, service.constraints)
    // The remaining tasks of a stopped service may be on the node of an old copy.
    const isRunning = tasks.some(({ phase }) => phase === 'running')
    if (!isRunning && volumes.reading?.ended !== true && volumes.error === null) return null
    const volume = volumes.reading?.volumes.find(({ name }) => name === source)
    const volumeNodes = volume === undefined ? [] : findVolumeNodes(volume, nodes)
    return isRunning ? [...taskNodes, ...volumeNodes] : [...volumeNodes, ...taskNodes]
  }
  return (
    <MountFiles
      name={source}
      pageUrl={
        isBind
          ? address.serviceFiles(connectionId, service.name, target)
          : address.volumeFiles(connectionId, source)
      }
      locate={(node) =>
        isBind
          ? { kind: 'bind', service: service.id, target, node }
          : { kind: 'volume', volume: source, node }
      }
      nodeIds={findNodes()}
      nodeHint={lastNode && `Latest task: ${lastNode.hostname}`}
    >
      <BarSelect
        label="Mount"
        width={460}
        data={mounts.map((each) => ({
          value: each.target,
          label: `${each.target} (${each.type === 'bind' ? 'host path' : 'volume'} ${each.source})`,
        }))}
        value={target}
        onChange={(next) => setSearch({ mount: next })}
      />
    </MountFiles>
  )
}
