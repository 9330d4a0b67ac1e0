// Shows what would happen if this node failed now. /api/swarm/nodes/ID/failure returns the same data.
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import type { FailureFinding } from '#shared/state/nodeFailure.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import { nodeFailureQuery } from '#api/queries.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { FailureImpactItem } from './FailureImpactItem.tsx'
import classes from './NodeFailure.module.css'

interface Props {
  readonly connectionId: string
  readonly node: SwarmNode
}

const useNodeFailure = ({ connectionId, node }: Props) =>
  useQuery({ ...nodeFailureQuery(useClient(), connectionId, node.id), enabled: node.state !== 'down' })

export function NodeFailurePanel({ connectionId, node }: Props) {
  const failure = useNodeFailure({ connectionId, node })
  if (node.state === 'down') {
    return (
      <p className={classes.intro}>
        {node.hostname} is down. <Link to={address.overview(connectionId)}>Overview</Link> shows what is
        affected.
      </p>
    )
  }
  if (failure.data === undefined) {
    return failure.error === null ? (
      <LoadingRows label="Analyzing the impact" rows={3} />
    ) : (
      <LoadError
        error={failure.error}
        errorTitle={`Could not analyze the impact of losing ${node.hostname}.`}
        onRetry={() => void failure.refetch()}
      />
    )
  }
  return (
    <>
      <p className={classes.intro}>If {node.hostname} failed now:</p>
      <ul className={classes.list} aria-label={`If ${node.hostname} failed now`}>
        {failure.data.findings.map((finding) => (
          <FailureImpactItem
            key={finding.text}
            tone={finding.tone}
            title={<Title finding={finding} connectionId={connectionId} />}
            detail={finding.detail}
            remedies={finding.remedies}
            action={finding.action}
          />
        ))}
      </ul>
    </>
  )
}

function Title({
  finding: { text, service },
  connectionId,
}: {
  finding: FailureFinding
  connectionId: string
}) {
  if (service === null || !text.startsWith(service.name)) return text
  return (
    <>
      <Link to={address.service(connectionId, service.name)}>{service.name}</Link>
      {text.slice(service.name.length)}
    </>
  )
}

/**
 * The warning icon on the "If this node fails" tab. It appears if a failure of this node would leave a
 * service down or without its data.
 */
export function FailureWarningIcon(props: Props) {
  const { data } = useNodeFailure(props)
  const isBad = data?.findings.some(({ tone }) => tone === 'bad') === true
  return isBad ? <StatusGlyph status="warn" size={13} label="Some services would stay down" /> : null
}
