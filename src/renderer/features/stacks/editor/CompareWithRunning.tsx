// The edited files beside what they began as, or beside what runs: then both are written by the same hand, so that only
// what differs in the swarm does.
import { SegmentedControl } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { StackSource } from '../../../../shared/model/stack.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { LoadingRows } from '../../../ui/LoadingRows.tsx'
import { LoadError } from '../../../ui/Page.tsx'
import { sourceKey } from '../sourceKey.ts'
import { SideBySide } from './SideBySide.tsx'
import { fileOf } from './sourceEdits.ts'
import type { StartingSource } from './startingSource.ts'
import classes from './Editor.module.css'

export interface CompareWithRunningProps {
  readonly connectionId: string
  readonly stack: string
  readonly source: StackSource
  readonly starting: StartingSource
  /** Of the file that is open. */
  readonly path: string
}

export function CompareWithRunning(props: CompareWithRunningProps) {
  const { connectionId, stack, source, starting, path } = props
  const [shows, setShows] = useState('running')
  const before =
    starting.revision === null ? 'as made from what is live' : `of revision ${starting.revision.number}`
  return (
    <div className={classes.comparing}>
      <SegmentedControl
        aria-label="Compared with"
        data={[
          { value: 'running', label: 'With what runs' },
          {
            value: 'files',
            label:
              starting.revision === null
                ? 'With the file as it was'
                : `With revision ${starting.revision.number}`,
          },
        ]}
        value={shows}
        onChange={setShows}
      />
      {shows === 'files' ? (
        <SideBySide
          left={fileOf(starting.source, path)?.text ?? ''}
          right={fileOf(source, path)?.text ?? ''}
          leftLabel={`${path} ${before}`}
          rightLabel={`${path} as edited`}
        />
      ) : (
        <Running connectionId={connectionId} stack={stack} source={source} />
      )}
    </div>
  )
}

type RunningProps = Pick<CompareWithRunningProps, 'connectionId' | 'stack' | 'source'>

function Running({ connectionId, stack, source }: RunningProps) {
  const client = useClient()
  const { data, error, refetch } = useQuery({
    queryKey: ['c', connectionId, 'writtenStack', stack, sourceKey(source)],
    queryFn: ({ signal }) => client.stacks.written({ connectionId, stack, source }, { signal }),
    staleTime: 0,
    gcTime: 0,
    retry: false,
  })
  if (error !== null) return <LoadError error={error} onRetry={() => void refetch()} />
  if (data === undefined) return <LoadingRows label={`Reading what runs of ${stack}`} />
  return (
    <SideBySide
      left={data.live}
      right={data.files}
      leftLabel={`${stack} as it runs`}
      rightLabel={`${stack} as these files make it`}
    />
  )
}
