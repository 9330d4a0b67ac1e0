// Lists the cluster's health problems, most severe first. Each row has a cause, a suggested fix and a link.
import { Button } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import { Link } from 'react-router'
import { isJob } from '../../../shared/model/service.ts'
import type { HealthReason } from '../../../shared/state/cluster.ts'
import { address } from '../../api/pageUrls.ts'
import type { ClusterSnapshot } from '../../api/clusterHooks.ts'
import { Panel } from '../../ui/Panel.tsx'
import { ReplicaBar } from '../../ui/ReplicaBar.tsx'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import { StatusLabel } from '../../ui/StatusLabel.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { reasonAddress, toneOf } from './healthSentence.ts'
import { useStableList } from './useStableList.ts'
import classes from './Overview.module.css'
import { capitalize } from '../../../shared/text/strings.ts'

const MAX_ROWS = 5

const idOf = ({ kind, link, subject }: HealthReason): string => `${kind} ${link?.id ?? subject ?? ''}`

export function NeedsAttention({ state }: { readonly state: ClusterSnapshot }) {
  const { connection, health } = state
  const reasons = health?.reasons ?? []
  const { items: findings, handlers } = useStableList([...reasons, ...(health?.ongoing ?? [])], idOf)
  const [isExpanded, { toggle }] = useDisclosure(false)
  return (
    <Panel
      title="Needs attention"
      count={reasons.length === 0 ? undefined : findings.length}
      action={<Link to={address.services(connection.id)}>All services</Link>}
      flush
    >
      {reasons.length === 0 && !findings.some(({ kind }) => kind === 'notBackedUp') && (
        <div className={classes.calm}>
          <StatusLabel status="ok">No problems found.</StatusLabel>
        </div>
      )}
      {findings.length > 0 && (
        <ul className={classes.list} {...handlers}>
          {(isExpanded ? findings : findings.slice(0, MAX_ROWS)).map((finding) => (
            <Item key={idOf(finding)} finding={finding} state={state} />
          ))}
        </ul>
      )}
      {findings.length > MAX_ROWS && (
        <div className={classes.rest}>
          <Button size="xs" variant="subtle" aria-expanded={isExpanded} onClick={toggle}>
            {isExpanded ? 'Show fewer' : `Show ${findings.length - MAX_ROWS} more`}
          </Button>
        </div>
      )}
    </Panel>
  )
}

interface ItemProps {
  readonly finding: HealthReason
  readonly state: ClusterSnapshot
}

function Item({ finding, state }: ItemProps) {
  const { text, because, remedy, action, link } = finding
  const tone = toneOf(finding)
  const service = link?.kind === 'service' ? state.servicesById.get(link.id) : undefined
  const startsWithName = link !== null && text.startsWith(link.name)
  const details = [because, remedy].filter((each) => each !== null)
  return (
    <li className={classes.item}>
      <StatusGlyph status={tone} size={15} />
      <div className={classes.itemWords}>
        <div className={classes.itemTitle} title={text}>
          {startsWithName && <b>{link.name}</b>}
          {startsWithName ? text.slice(link.name.length) : capitalize(text)}
        </div>
        {details.length > 0 && (
          <div className={classes.itemWhy} title={details.join('\n')}>
            {details[0]}
          </div>
        )}
      </div>
      {service !== undefined && !isJob(service) && <ReplicaBar {...service} />}
      {finding.kind === 'notBackedUp' && (
        <Button component={Link} to={address.backups(state.connection.id)} variant="default" size="xs">
          Show backups
        </Button>
      )}
      {(finding.kind === 'shareHung' || finding.kind === 'shareFull') && (
        <Button component={Link} to={address.storage(state.connection.id)} variant="default" size="xs">
          Show storage
        </Button>
      )}
      {link?.kind === 'node' && action !== null && (
        <ActionButton action={action.action} size="xs">
          {action.label}
        </ActionButton>
      )}
      {link !== null && (link.kind === 'service' || action === null) && (
        <Button
          component={Link}
          to={reasonAddress(state.connection.id, finding.kind, link)}
          variant="default"
          size="xs"
          aria-label={`${getButtonLabel(link.kind, tone)} ${link.name}`}
        >
          {getButtonLabel(link.kind, tone)}
        </Button>
      )}
    </li>
  )
}

const getButtonLabel = (kind: 'node' | 'service', tone: string): string =>
  kind === 'node' ? 'Open' : tone === 'busy' ? 'Follow' : 'Why?'
