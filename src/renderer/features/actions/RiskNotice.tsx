// Shows the harm that an action is certain to do, offers a fix if there is one, and asks the user to confirm.
import { Box, Button, Checkbox, Stack } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { editService } from '#shared/actions/services.ts'
import type { AppErrorData } from '#shared/errors.ts'
import { risks as risksSchema, type DataRisk, type Risks } from '#shared/model/data/dataRisk.ts'
import type { ServiceChange } from '#shared/services/serviceChange.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { Fixes } from '#ui/notice/Fixes.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { ServiceTable } from '#ui/dialog/ServiceTable.tsx'
import { Details } from '#ui/dialog/Details.tsx'

type Risk = Omit<DataRisk, 'volumes'> & { readonly isOutage: boolean }

export interface RiskConsent {
  readonly risks: readonly Risk[]
  readonly isAccepted: boolean
  readonly setAccepted: (isAccepted: boolean) => void
  /** True if there are risks that the user has not accepted yet. */
  readonly isMissing: boolean
  readonly onFixed: (risk: Risk) => void
  readonly apply: (action: ActionInput) => ActionInput
}

const listRisks = (source: Risks | null | undefined): Risk[] => [
  ...(source?.dataRisks ?? []).map((risk) => ({ ...risk, isOutage: false })),
  ...(source?.outageRisks ?? []).map((risk) => ({ ...risk, isOutage: true })),
]
const risksOf = (error: AppErrorData | null): Risk[] => listRisks(risksSchema.safeParse(error?.details).data)

/** @param refusal the error from the last attempt, which may list risks that the preview did not detect */
export function useRiskConsent(preview: Risks | null | undefined, refusal: AppErrorData | null): RiskConsent {
  // The last error still lists the risks that the user has since fixed, so they must be filtered out.
  const [resolved, setResolved] = useState<readonly { refusal: AppErrorData | null; text: string }[]>([])
  const errorRisks = risksOf(refusal).filter(
    ({ text }) => !resolved.some((each) => each.refusal === refusal && each.text === text),
  )
  const risks = [...new Map([...listRisks(preview), ...errorRisks].map((risk) => [risk.text, risk])).values()]
  const key = risks.map(({ text }) => text).join('\n')
  // Store the accepted risks themselves, not just a boolean, so that the user must confirm again if the risks
  // change.
  const [acceptedKey, setAcceptedKey] = useState<string | null>(null)
  const isAccepted = key !== '' && acceptedKey === key
  const flags = {
    ...(risks.some(({ isOutage }) => !isOutage) && { acceptDataLoss: true }),
    ...(risks.some(({ isOutage }) => isOutage) && { acceptOutage: true }),
  }
  return {
    risks,
    isAccepted,
    setAccepted: (accepted) => setAcceptedKey(accepted ? key : null),
    isMissing: key !== '' && !isAccepted,
    onFixed: ({ text }) => setResolved((before) => [...before, { refusal, text }]),
    apply: (action) => (isAccepted ? Object.assign({}, flags, action) : action),
  }
}

/** Filters out a refusal that RiskNotice already shows. */
export const omitRiskError = (error: AppErrorData | null): AppErrorData | null =>
  risksOf(error).length > 0 ? null : error

interface RiskNoticeProps {
  readonly connectionId: string
  readonly consent: RiskConsent
  /** True if the action is saved as an automation rule. Rules cannot accept risks. */
  readonly isRule?: boolean
  readonly consentLabel?: string | undefined
  /** Messages that the page already explains. Their advice is not repeated. */
  readonly explained?: readonly string[]
}

export function RiskNotice({
  connectionId,
  consent,
  isRule = false,
  consentLabel,
  explained = [],
}: RiskNoticeProps) {
  const { risks, isAccepted, setAccepted, onFixed } = consent
  if (risks.length === 0) return null
  const fixable = risks.filter((risk) => findFix(risk) !== null)
  const byService = Map.groupBy(risks, ({ service }) => service)
  const hasTable = byService.size > 1
  const fixButtons = (all: readonly Risk[]) =>
    all.map((risk) => <FixButton key={risk.text} connectionId={connectionId} risk={risk} onFixed={onFixed} />)
  const losesData = risks.some(({ isOutage }) => !isOutage)
  const unexplained = risks.filter(({ text }) => !explained.includes(text))
  const advice = [...new Map(unexplained.map((risk) => [risk.detail, risk])).values()].map(
    ({ detail, fixes }) => (
      <div key={detail}>
        <p style={{ whiteSpace: 'pre-line', overflowWrap: 'anywhere' }}>{detail}</p>
        <Fixes fixes={fixes?.filter(({ kind }) => kind === 'shell')} />
      </div>
    ),
  )
  return (
    <AttentionNotice
      tone="warn"
      title={
        hasTable
          ? `${byService.size} services ${losesData ? 'are at risk' : 'would go down'}.`
          : risks.map(({ text }) => (
              <Box key={text} component="span" display="block">
                {text}
              </Box>
            ))
      }
      actions={hasTable || fixable.length === 0 ? undefined : fixButtons(fixable)}
    >
      <Stack gap={6}>
        {hasTable && (
          <ServiceTable
            label="Services at risk"
            rows={[...byService].map(([name, own]) => ({
              name,
              tone: null,
              results: [],
              result: own.map(({ text }) => text).join(' '),
            }))}
            renderFix={(name) => <div>{fixButtons(byService.get(name) ?? [])}</div>}
          />
        )}
        {/* The advice for data lists several remedies, which would hide the other warnings. */}
        {losesData && advice.length > 0 ? <Details label="What to do">{advice}</Details> : advice}
        {isRule && <p>The rule will fail as long as this risk exists.</p>}
        {!isRule && (
          <Checkbox
            label={consentLabel ?? (losesData ? 'Accept the risk of data loss' : 'Continue anyway')}
            checked={isAccepted}
            onChange={(event) => setAccepted(event.currentTarget.checked)}
          />
        )}
      </Stack>
    </AttentionNotice>
  )
}

/** None of these edits restarts a task. */
function findFix({
  service,
  pin,
  needsStopFirst,
  fixes,
}: Risk): { label: string; changes: ServiceChange[] } | null {
  const fix = fixes?.find((each) => each.kind === 'action')
  const edit = editService.schema.safeParse(fix?.action).data
  if (fix && edit) return { label: fix.label, changes: edit.changes }
  if (pin !== undefined)
    return {
      label: `Pin ${service} to ${pin.node}`,
      changes: [{ field: 'constraints', from: pin.from, to: pin.to }],
    }
  if (needsStopFirst !== true) return null
  return { label: `Set ${service} to stop-first`, changes: [{ field: 'update.order', to: 'stop-first' }] }
}

interface FixButtonProps extends Pick<RiskConsent, 'onFixed'> {
  readonly connectionId: string
  readonly risk: Risk
}

function FixButton({ connectionId, risk, onFixed }: FixButtonProps) {
  const client = useClient()
  const edit = useMutation({
    mutationFn: (changes: ServiceChange[]) =>
      client.actions.run({
        connectionId,
        action: { kind: 'service.edit', service: risk.service, changes, stackFile: true },
      }),
    onSuccess: () => onFixed(risk),
    onError: notifyError,
  })
  const fix = findFix(risk)
  if (fix === null) return null
  return (
    <Button
      size="xs"
      variant="default"
      loading={edit.isPending}
      disabled={edit.isSuccess}
      onClick={() => edit.mutate(fix.changes)}
    >
      {fix.label}
    </Button>
  )
}
