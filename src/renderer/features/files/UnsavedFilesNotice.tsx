import { Anchor } from '@mantine/core'
import { Fragment } from 'react'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { Banner } from '#ui/notice/Banner.tsx'
import { getNodeId, type FileSource } from './fileSource.ts'
import { useUnsavedFiles } from './useUnsavedFiles.ts'

interface UnsavedFilesNoticeProps {
  readonly source: FileSource
  readonly onOpen: (path: string, nodeId: string | null) => void
}

export function UnsavedFilesNotice({ source, onOpen }: UnsavedFilesNoticeProps) {
  const files = useUnsavedFiles(source).state.value
  const nodes = useClusterSelect(({ nodesById }) => nodesById)
  if (files === null) return null
  return (
    <Banner status="idle">
      You have unsaved changes to{' '}
      {files.map(({ nodeId, path }, index) => (
        <Fragment key={`${nodeId} ${path}`}>
          {index > 0 && ', '}
          <Anchor component="button" inherit underline="always" onClick={() => onOpen(path, nodeId)}>
            {path}
            {nodeId !== getNodeId(source.scope) &&
              ` on ${nodes.get(nodeId ?? '')?.hostname ?? 'a removed node'}`}
          </Anchor>
        </Fragment>
      ))}
      .
    </Banner>
  )
}
