// Shows a health problem of the current node, service or cluster, and how to fix it.
import type { HealthReason } from '#shared/state/cluster.ts'
import { Fixes } from '#ui/notice/Fixes.tsx'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { ActionButton } from './ActionButton.tsx'
import classes from './HealthProblemNotice.module.css'
import { capitalize } from '#shared/text/strings.ts'

export interface FindingNoticeProps {
  readonly kind: HealthReason['kind']
  /** The ID of the affected node or service. Null for a problem of the whole cluster. */
  readonly id: string | null
}

export function HealthProblemNotice({ kind, id }: FindingNoticeProps) {
  const health = useClusterSelect((state) => state.health)
  const all = health === null ? [] : [...health.reasons, ...health.ongoing]
  const finding = all.find((each) => each.kind === kind && (each.link?.id ?? null) === id)
  if (finding === undefined) return null
  const { text, because, remedy, action, alternative, link } = finding
  const buttons = [action, alternative].flatMap((each) =>
    each ? (
      <ActionButton key={each.label} action={each.action}>
        {each.label}
      </ActionButton>
    ) : (
      []
    ),
  )
  return (
    <div className={classes.notice}>
      <AttentionNotice
        tone="warn"
        title={link !== null && text.startsWith(link.name) ? text : capitalize(text)}
        {...(buttons.length > 0 && { actions: buttons })}
      >
        {because !== null && <p>{capitalize(because)}.</p>}
        {remedy}
        <Fixes fixes={finding.fixes} />
      </AttentionNotice>
    </div>
  )
}
