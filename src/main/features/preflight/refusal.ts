// Turns the preflight's problems into a refusal, or into the risks that a preview or plan lists.
import { AppError } from '#shared/errors.ts'
import { ACCEPT_DATA_LOSS, ACCEPT_OUTAGE } from '#shared/fix.ts'
import type { DataRisk, Risks } from '#shared/model/data/dataRisk.ts'
import { planFinding, type PlanFinding } from '#shared/model/swarm/stack.ts'
import type { PreflightProblem } from './check.ts'
import { DATA_LOCATION_CODE } from './data/checkData.ts'

export interface Consent {
  readonly isRule: boolean
  readonly acceptDataLoss?: boolean
  readonly acceptOutage?: boolean
}

export function listRisks(problems: readonly PreflightProblem[]): Risks {
  const dataRisks = problems.flatMap(({ harm }) => (harm?.kind === 'dataLoss' ? harm.risk : []))
  const outageRisks = problems.flatMap(({ harm, item, message, hint }) =>
    harm?.kind === 'outage' ? { service: item ?? '', text: message, detail: hint } : [],
  )
  return { ...(dataRisks.length > 0 && { dataRisks }), ...(outageRisks.length > 0 && { outageRisks }) }
}

export const toPlanFindings = (problems: readonly PreflightProblem[]): PlanFinding[] =>
  problems.filter(({ code }) => code !== DATA_LOCATION_CODE).map((each) => planFinding.parse(each))

/** Throws if a problem is certain to do harm that the caller has not accepted. A rule cannot accept harm. */
export function assertAccepted(problems: readonly PreflightProblem[], consent: Consent): void {
  const { isRule } = consent
  const refused = problems.filter(
    ({ harm }) =>
      harm !== undefined &&
      (isRule || (harm.kind === 'outage' ? consent.acceptOutage : consent.acceptDataLoss) !== true),
  )
  const [first] = refused
  if (first?.harm === undefined) return
  if (first.harm.kind === 'dataLoss' && first.harm.error !== undefined) throw first.harm.error
  const risks = listRisks(refused)
  if (first.harm.kind === 'dataLoss') throw dataAtRiskError(risks.dataRisks ?? [], isRule, risks)
  throw new AppError(first.harm.code, summarize(risks.outageRisks ?? []), {
    hint: isRule ? `${first.hint} You can also run the action manually.` : first.hint,
    fixes: [...(first.fixes ?? []), ...(isRule ? [] : [ACCEPT_OUTAGE])],
    details: { ...risks },
  })
}

export function dataAtRiskError(
  dataRisks: readonly DataRisk[],
  isRule: boolean,
  others: Risks = {},
): AppError {
  const advice = dataRisks[0]?.detail ?? ''
  return new AppError('data.atRisk', summarize(dataRisks), {
    hint: isRule
      ? `Automation rules never make changes that could lose data. ${advice} You can also run the action manually.`
      : advice,
    fixes: [...(dataRisks[0]?.fixes ?? []), ...(isRule ? [] : [ACCEPT_DATA_LOSS])],
    details: { ...others, dataRisks },
  })
}

function summarize(risks: ReadonlyArray<{ readonly text: string }>): string {
  const more = risks.length > 3 ? [`And ${risks.length - 3} more.`] : []
  return ['Nothing was changed.', ...risks.slice(0, 3).map(({ text }) => text), ...more].join(' ')
}
