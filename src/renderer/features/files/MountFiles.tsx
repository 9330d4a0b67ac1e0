// The files of a volume or host folder, with a choice of node.
import { Select } from '@mantine/core'
import { useState, type ReactNode } from 'react'
import { useSearchParams } from 'react-router'
import type { FileLocation } from '#shared/model/containers/containerFile.ts'
import { byName } from '#shared/text/naturalSort.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { FilesPane } from './FilesPane.tsx'
import classes from './Files.module.css'

interface MountFilesProps {
  /** The volume's name or the host path. */
  readonly name: string
  readonly pageUrl: string
  readonly locate: (nodeId: string) => FileLocation
  /** The first node is the default. Null while loading. */
  readonly nodeIds: readonly string[] | null
  /** Helps to choose between several nodes. */
  readonly nodeHint?: string | undefined
  /** Shown before the node. */
  readonly children?: ReactNode
}

export function MountFiles({ name, pageUrl, locate, nodeIds, nodeHint, children }: MountFilesProps) {
  const connectionId = useConnectionId()
  const nodes = useClusterSelect(({ nodesById }) => nodesById)
  const [search, setSearch] = useSearchParams()
  // The tasks of a crashing service may change nodes every few seconds. The pane must not follow them.
  const [defaults, setDefaults] = useState<Readonly<Record<string, string>>>({})
  const first = nodeIds?.[0]
  if (first !== undefined && !(pageUrl in defaults)) setDefaults({ ...defaults, [pageUrl]: first })
  const nodeId = search.get('node') ?? defaults[pageUrl]
  const hostnameOf = (id: string) => nodes.get(id)?.hostname ?? id
  const choices = [...new Set([...(nodeIds ?? []), nodeId ?? []].flat())]
    .map((id) => ({ value: id, label: hostnameOf(id) }))
    .sort((a, b) => byName(a.label, b.label))
  const hasChoice = nodeId !== undefined && choices.length > 1
  return (
    <>
      {(hasChoice || children !== undefined) && (
        <div className={classes.bar}>
          {children}
          {hasChoice && (
            <BarSelect
              label="Node"
              width={220}
              data={choices}
              value={nodeId}
              onChange={(node) => setSearch({ ...Object.fromEntries(search), node })}
            />
          )}
          <span className={classes.status}>
            {hasChoice ? nodeHint : nodeId !== undefined && `on ${hostnameOf(nodeId)}`}
          </span>
        </div>
      )}
      {nodeId !== undefined ? (
        <FilesPane
          source={{
            scope: { connectionId, location: locate(nodeId) },
            name: `${name} on ${hostnameOf(nodeId)}`,
            node: nodes.get(nodeId) ?? null,
            pageUrl,
          }}
        />
      ) : nodeIds === null ? (
        <LoadingRows label={`Looking for ${name}`} />
      ) : (
        <EmptyState title="No files">No reachable node has {name}.</EmptyState>
      )}
    </>
  )
}

interface BarSelectProps {
  readonly label: string
  readonly width: number
  readonly data: readonly { value: string; label: string }[]
  readonly value: string
  readonly onChange: (value: string) => void
}

export function BarSelect({ width, onChange, ...select }: BarSelectProps) {
  return (
    <Select
      {...select}
      className={classes.choice}
      w={width}
      allowDeselect={false}
      onChange={(value) => value !== null && value !== select.value && onChange(value)}
    />
  )
}
