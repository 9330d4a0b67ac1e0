// Shows the cluster's full security review: the problems found, the nodes that could not be checked, and the
// problems that the user dismissed.
import { Button, Group } from '@mantine/core'
import { useDisclosure } from '@mantine/hooks'
import type { ExposureFinding, ExposureReview } from '#shared/state/exposure.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { formatList } from '#ui/format.ts'
import typography from '#ui/typography.module.css'
import { useRoleBlock } from '../actions/useDisabledReason.ts'
import failure from '../nodes/NodeFailure.module.css'
import { FailureImpactItem } from '../nodes/FailureImpactItem.tsx'
import { FindingList } from './FindingList.tsx'
import { useExposure, type ExposureState } from './useExposure.ts'
import { useHasServers } from '#api/clusterHooks.ts'

const MAX_ROWS = 6

/** `SwarmPortsPanel` shows the finding about open swarm ports. */
const isListed = ({ dismissed, kind }: ExposureFinding): boolean => !dismissed && kind !== 'swarmPorts'

export function ExposurePanel() {
  const exposure = useExposure()
  const { review, change } = exposure
  const blocked = useRoleBlock()
  const hasServers = useHasServers()
  return (
    <Panel
      title="Exposure"
      count={review.data?.findings.filter(isListed).length || undefined}
      action={
        hasServers && (
          <DisabledReason reason={blocked}>
            <Button
              size="xs"
              variant="default"
              loading={change.isPending && change.variables.verb === 'check'}
              onClick={() => change.mutate({ verb: 'check' })}
            >
              Check nodes
            </Button>
          </DisabledReason>
        )
      }
      flush
    >
      {review.isPending && <LoadingRows label="Loading the exposure review" rows={2} />}
      {review.error !== null && (
        <ul className={failure.list}>
          <FailureImpactItem
            tone="warn"
            title="The review could not be updated."
            detail={review.error.message}
            remedies={[]}
          />
        </ul>
      )}
      {change.error !== null && <ErrorNotice error={errorData(change.error)} />}
      {review.data !== undefined && <Review data={review.data} exposure={exposure} />}
    </Panel>
  )
}

function Review({ data, exposure }: { readonly data: ExposureReview; readonly exposure: ExposureState }) {
  const [showsAll, { toggle: toggleAll }] = useDisclosure(false)
  const [showsDismissed, { toggle: toggleDismissed }] = useDisclosure(false)
  const open = data.findings.filter(isListed)
  const dismissed = data.findings.filter((each) => each.dismissed)
  const hasServers = useHasServers()
  const unchecked = [...Map.groupBy(hasServers ? data.unchecked : [], ({ reason }) => reason)]
  const limit = showsAll ? undefined : MAX_ROWS
  return (
    <>
      <FindingList label="Findings" findings={open.slice(0, limit)} exposure={exposure} />
      <ul className={failure.list}>
        {dismissed.length === data.findings.length &&
          unchecked.length === 0 &&
          exposure.review.error === null && (
            <FailureImpactItem
              tone="ok"
              title="No open findings."
              detail={`All services ${hasServers ? 'and nodes ' : ''}were checked.`}
              remedies={[]}
            />
          )}
        {unchecked.slice(0, limit).map(([reason, nodes]) => (
          <FailureImpactItem
            key={reason}
            tone="idle"
            title={`Not fully checked: ${formatList(
              nodes.map(({ name }) => name),
              4,
            )}`}
            detail={reason}
            remedies={[]}
          />
        ))}
      </ul>
      <Group className={failure.rest ?? ''} gap="xs">
        <span className={typography.faint} hidden={!hasServers}>
          Last node check:{' '}
          {data.checkedAt === null ? 'not yet' : <RelativeTime at={data.checkedAt} suffix="ago" />}
        </span>
        {Math.max(open.length, unchecked.length) > MAX_ROWS && (
          <Button size="xs" variant="subtle" aria-expanded={showsAll} onClick={toggleAll}>
            {showsAll ? 'Show fewer' : 'Show all'}
          </Button>
        )}
        {dismissed.length > 0 && (
          <Button size="xs" variant="subtle" aria-expanded={showsDismissed} onClick={toggleDismissed}>
            {showsDismissed ? 'Hide' : 'Show'} {dismissed.length} dismissed
          </Button>
        )}
      </Group>
      {showsDismissed && <FindingList label="Dismissed findings" findings={dismissed} exposure={exposure} />}
    </>
  )
}
