import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { formatCode } from '#shared/compose/builtImages.ts'
import type { StackRevision } from '#shared/model/swarm/stack.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { CopyButton } from '#ui/CopyButton.tsx'
import { WhenLoaded } from '#ui/page/WhenLoaded.tsx'
import { LogText } from '../../apps/BuildLogPanel.tsx'
import { revisionQuery } from '../../stackDrafts/initialStackSource.ts'
import classes from './History.module.css'

interface RevisionLogProps {
  readonly connectionId: string
  readonly revision: StackRevision
  readonly onClose: () => void
}

export function RevisionLog({ connectionId, revision, onClose }: RevisionLogProps) {
  const query = useQuery(revisionQuery(useClient(), connectionId, revision.stack, revision.id))
  const lines = query.data?.log ?? []
  const title = `Log of revision ${revision.number}`
  return (
    <section className={classes.compare} aria-label={title}>
      <header>
        <strong>{title}</strong> {formatCode(revision)}
        <CopyButton text={lines.map(({ text }) => text).join('\n')} label="Copy log" />
        <Button variant="subtle" size="xs" onClick={onClose}>
          Close
        </Button>
      </header>
      <WhenLoaded query={query} subject="log">
        <LogText lines={lines} fromEnd={revision.outcome !== 'converged'} />
      </WhenLoaded>
    </section>
  )
}
