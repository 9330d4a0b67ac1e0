// Compares the edited files with the original files or with the running stack. When comparing with the running
// stack, both sides are serialized the same way, so that formatting differences do not show up.
import { SegmentedControl } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { sourceKey } from '../sourceCacheKey.ts'
import { SideBySideDiff } from './SideBySideDiff.tsx'
import { findSourceFile } from '../../codeEditor/sourceEdits.ts'
import type { StartingSource } from '../../stackDrafts/initialStackSource.ts'
import classes from './Editor.module.css'

export interface CompareWithRunningProps {
  readonly connectionId: string
  readonly stack: string
  readonly source: StackSource
  readonly starting: StartingSource
  /** The path of the open file. */
  readonly path: string
}

export function CompareWithRunning(props: CompareWithRunningProps) {
  const { connectionId, stack, source, starting, path } = props
  const [mode, setMode] = useState('running')
  const before =
    starting.revision === null
      ? 'as generated from the running stack'
      : `of revision ${starting.revision.number}`
  return (
    <div className={classes.comparing}>
      <SegmentedControl
        aria-label="Compared with"
        data={[
          { value: 'running', label: 'With running stack' },
          {
            value: 'files',
            label:
              starting.revision === null ? 'With original file' : `With revision ${starting.revision.number}`,
          },
        ]}
        value={mode}
        onChange={setMode}
      />
      {mode === 'files' ? (
        <SideBySideDiff
          left={findSourceFile(starting.source, path)?.text ?? ''}
          right={findSourceFile(source, path)?.text ?? ''}
          leftLabel={`${path} ${before}`}
          rightLabel={`${path} as edited`}
        />
      ) : (
        <RunningStackDiff connectionId={connectionId} stack={stack} source={source} />
      )}
    </div>
  )
}

type RunningStackDiffProps = Pick<CompareWithRunningProps, 'connectionId' | 'stack' | 'source'>

function RunningStackDiff({ connectionId, stack, source }: RunningStackDiffProps) {
  const client = useClient()
  const { data, error, refetch } = useQuery({
    queryKey: ['c', connectionId, 'writtenStack', stack, sourceKey(source)],
    queryFn: ({ signal }) => client.stacks.written({ connectionId, stack, source }, { signal }),
    staleTime: 0,
    gcTime: 0,
    retry: false,
  })
  if (error !== null) return <LoadError error={error} onRetry={() => void refetch()} />
  if (data === undefined) return <LoadingRows label={`Loading the running configuration of ${stack}`} />
  return (
    <SideBySideDiff
      left={data.live}
      right={data.files}
      leftLabel={`${stack} as it runs now`}
      rightLabel={`${stack} after deploying these files`}
    />
  )
}
