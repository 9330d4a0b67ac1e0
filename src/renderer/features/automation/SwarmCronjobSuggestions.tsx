// Offers to create automation rules for services that are labeled for swarm-cronjob, a third-party scheduler.
import { Button, Checkbox } from '@mantine/core'
import { keepPreviousData, useMutation, useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { AutomationState } from '#shared/state/automation.ts'
import type { CronjobProposals as Proposed } from '#shared/state/cronjob.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId, type ClusterSnapshot } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { formatPlural } from '#ui/format.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useStacksBlock } from '#api/useStackScope.ts'
import { localTimeZone } from '../ruleTriggers/useTrigger.ts'
import { describeTrigger } from '../ruleTriggers/ruleLabels.ts'
import classes from './Automation.module.css'
import { useHostOffer } from '#api/hostOffer.ts'
import { useRulePlacement } from '../ruleTriggers/useRulePlacement.tsx'
import { useClusterHost } from '#api/useClusterHost.ts'
import { isHostMissing } from '#shared/state/clusterHost.ts'

/**
 * Returns a cache key that changes when the suggested rules must be fetched again. It is empty if no
 * service has swarm-cronjob labels.
 */
function labelSignature({ services }: ClusterSnapshot): string {
  const labeled = services.filter(({ labels }) => 'swarm.cronjob.enable' in labels)
  if (labeled.length === 0) return ''
  const schedulers = services.filter(({ image, desired }) => desired > 0 && image.includes('swarm-cronjob'))
  return JSON.stringify([
    schedulers.length,
    labeled.map(({ name, labels, restart }) => [name, labels, restart]),
  ])
}

export function SwarmCronjobSuggestions({ rules }: { readonly rules: readonly AutomationState[] }) {
  const client = useClient()
  const connectionId = useConnectionId()
  const signature = useClusterSelect(labelSignature)
  const host = useClusterHost()
  const isOffered = useStacksBlock() === null && !isHostMissing(host) && signature !== ''
  const blocked = useDisabledReason()
  const restarts = rules.flatMap(({ actions }) => actions.filter(({ kind }) => kind === 'service.restart'))
  const { data } = useQuery({
    queryKey: ['cronjobProposals', connectionId, signature, restarts],
    queryFn: ({ signal }) =>
      client.automation.cronjobProposals({ connectionId, timeZone: localTimeZone }, { signal }),
    enabled: isOffered,
    placeholderData: keepPreviousData,
  })
  if (!isOffered || data === undefined) return null
  const count = data.proposals.length
  const open = () =>
    openDialog('Create rules from swarm-cronjob labels', ({ close }) => (
      <ProposalForm connectionId={connectionId} proposed={data} onClose={close} />
    ))
  if (count === 0)
    return (
      data.warning !== null && (
        <div className={classes.notice}>
          <StatusLabel status="warn">{data.warning}</StatusLabel>
        </div>
      )
    )
  return (
    <div className={classes.notice}>
      <StatusLabel status="idle">
        {formatPlural(count, 'service has', 'services have')} swarm-cronjob labels but no automation rule.
      </StatusLabel>
      <DisabledReason reason={blocked}>
        <Button size="xs" variant="default" onClick={open}>
          Create rules…
        </Button>
      </DisabledReason>
    </div>
  )
}

interface ProposalFormProps {
  readonly connectionId: string
  readonly proposed: Proposed
  readonly onClose: () => void
}

function ProposalForm({ connectionId, proposed: { proposals, warning }, onClose }: ProposalFormProps) {
  const client = useClient()
  const hostOffer = useHostOffer()
  const [selected, setSelected] = useState(() =>
    proposals.flatMap(({ service, rule }) => (rule === null ? [] : service)),
  )
  // The services whose rules have already been created. If a later rule fails, the retry skips these services.
  const [created, setCreated] = useState<readonly string[]>([])
  const pending = proposals.filter(({ service }) => selected.includes(service) && !created.includes(service))
  const placement = useRulePlacement(connectionId, null, [])
  const create = useMutation({
    mutationFn: async () => {
      for (const { service, rule } of pending) {
        if (rule !== null)
          await client.automation.add({ ...rule, connectionId, on: true, ...placement.input })
        setCreated((before) => [...before, service])
      }
      hostOffer.make(connectionId)
    },
    onSuccess: onClose,
  })
  return (
    <ConfirmForm
      onClose={onClose}
      onConfirm={() => create.mutate()}
      intro="Each rule runs its service once at the scheduled time. Later changes to the labels will not update the rule."
      consequences={warning === null ? [] : [{ tone: 'warn', text: warning, detail: '' }]}
      confirm={`Create ${formatPlural(pending.length, 'rule')}`}
      waiting={pending.length === 0 || placement.isBlocked}
      busy={create.isPending}
      error={create.error === null ? null : errorData(create.error)}
    >
      <Checkbox.Group aria-label="Services" value={selected} onChange={setSelected}>
        <div className={classes.when}>
          {proposals.map(({ service, rule, problem }) => (
            <Checkbox
              key={service}
              value={service}
              label={service}
              disabled={rule === null || created.includes(service)}
              description={
                rule !== null && (created.includes(service) ? 'Created' : describeTrigger(rule.when, []))
              }
              error={problem}
            />
          ))}
        </div>
      </Checkbox.Group>
      {placement.field}
    </ConfirmForm>
  )
}
