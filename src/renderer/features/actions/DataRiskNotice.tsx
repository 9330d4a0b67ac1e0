// Warns that an action would separate services from their data, and asks the user to confirm.
import { Button, Checkbox, Stack } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { AppErrorData } from '../../../shared/errors.ts'
import { dataRiskDetails, type DataRisk } from '../../../shared/model/dataRisk.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { AttentionNotice } from '../../ui/AttentionNotice.tsx'
import { notifyError } from '../connections/notifyError.ts'

export interface DataConsent {
  readonly risks: readonly DataRisk[]
  readonly isAccepted: boolean
  readonly setAccepted: (isAccepted: boolean) => void
  /** True if there are risks that the user has not accepted yet. */
  readonly isMissing: boolean
  readonly onPinned: (risk: DataRisk) => void
  readonly apply: (action: ActionInput) => ActionInput
}

/** @param refusal the error from the last attempt, which may list risks that the preview did not detect */
export function useDataConsent(
  previewRisks: readonly DataRisk[] | undefined,
  refusal: AppErrorData | null,
): DataConsent {
  // The risks that the user has fixed by adding a placement constraint. The last error still lists them, so
  // they must be filtered out.
  const [resolved, setResolved] = useState<readonly { refusal: AppErrorData | null; text: string }[]>([])
  const errorRisks = (dataRiskDetails.safeParse(refusal?.details).data?.dataRisks ?? []).filter(
    ({ text }) => !resolved.some((each) => each.refusal === refusal && each.text === text),
  )
  const risks = [
    ...new Map([...(previewRisks ?? []), ...errorRisks].map((risk) => [risk.text, risk])).values(),
  ]
  const key = risks.map(({ text }) => text).join('\n')
  // Store the accepted risks themselves, not just a boolean, so that the user must confirm again if the risks
  // change.
  const [acceptedKey, setAcceptedKey] = useState<string | null>(null)
  const isAccepted = key !== '' && acceptedKey === key
  return {
    risks,
    isAccepted,
    setAccepted: (accepted) => setAcceptedKey(accepted ? key : null),
    isMissing: key !== '' && !isAccepted,
    onPinned: ({ text }) => setResolved((before) => [...before, { refusal, text }]),
    apply: (action) => (isAccepted ? Object.assign({ acceptDataLoss: true }, action) : action),
  }
}

/** Filters out `data.atRisk` errors, because DataRiskNotice already shows them. */
export const omitDataRiskError = (error: AppErrorData | null): AppErrorData | null =>
  error?.code === 'data.atRisk' ? null : error

interface DataRiskNoticeProps {
  readonly connectionId: string
  readonly consent: DataConsent
  /** True if the action is saved as an automation rule. Rules cannot accept data loss. */
  readonly isRule?: boolean
  readonly consentLabel?: string | undefined
}

export function DataRiskNotice({ connectionId, consent, isRule = false, consentLabel }: DataRiskNoticeProps) {
  const { risks, isAccepted, setAccepted, onPinned } = consent
  if (risks.length === 0) return null
  const pinnable = risks.filter(({ pin }) => pin !== undefined)
  return (
    <AttentionNotice
      tone="warn"
      title="A service may lose access to its data"
      actions={
        pinnable.length === 0
          ? undefined
          : pinnable.map((risk) => (
              <PinButton key={risk.service} connectionId={connectionId} risk={risk} onPinned={onPinned} />
            ))
      }
    >
      <Stack gap={6}>
        {risks.map(({ text, detail }) => (
          <p key={text}>
            <b>{text}</b> {detail}
          </p>
        ))}
        {isRule && <p>The rule will fail as long as this risk exists.</p>}
        {!isRule && (
          <Checkbox
            label={consentLabel ?? 'Continue without the current data'}
            checked={isAccepted}
            onChange={(event) => setAccepted(event.currentTarget.checked)}
          />
        )}
      </Stack>
    </AttentionNotice>
  )
}

interface PinButtonProps extends Pick<DataConsent, 'onPinned'> {
  readonly connectionId: string
  readonly risk: DataRisk
}

function PinButton({ connectionId, risk, onPinned }: PinButtonProps) {
  const client = useClient()
  const { service, pin } = risk
  const addConstraint = useMutation({
    mutationFn: ({ from, to }: NonNullable<DataRisk['pin']>) =>
      client.actions.run({
        connectionId,
        action: {
          kind: 'service.edit',
          service,
          changes: [{ field: 'constraints', from, to }],
          stackFile: true,
        },
      }),
    onSuccess: () => onPinned(risk),
    onError: notifyError,
  })
  if (pin === undefined) return null
  return (
    <Button
      size="xs"
      variant="default"
      loading={addConstraint.isPending}
      disabled={addConstraint.isSuccess}
      onClick={() => addConstraint.mutate(pin)}
    >
      Pin {service} to {pin.node}
    </Button>
  )
}
