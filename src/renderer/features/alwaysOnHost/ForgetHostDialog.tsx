import { Checkbox } from '@mantine/core'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import type { AlwaysOnHost } from '#shared/state/alwaysOn.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { HEARTBEAT_KEY } from './HeartbeatPanel.tsx'
import { ProgressFooter } from './ProgressFooter.tsx'
import classes from './AlwaysOn.module.css'

export const openForgetDialog = (host: AlwaysOnHost): void =>
  openDialog(`Forget ${host.name}?`, (control) => <ForgetHostDialog host={host} control={control} />, 560)

function ForgetHostDialog({
  host: { name, error: hostError },
  control,
}: {
  readonly host: AlwaysOnHost
  readonly control: DialogControl
}) {
  const client = useClient()
  const cache = useQueryClient()
  const [leavesRules, setLeavesRules] = useState(false)
  const plan = useQuery({
    queryKey: ['alwaysOnForget'],
    queryFn: ({ signal }) => client.alwaysOn.planForget(undefined, { signal }),
    gcTime: 0,
  })
  const forget = useMutation({
    mutationFn: () => (leavesRules ? client.alwaysOn.detach().then(() => null) : client.alwaysOn.forget()),
    onSuccess: (result) => result?.isPending || control.close(),
    onSettled: () =>
      Promise.all(
        [keys.alwaysOn, keys.app, keys.audits, HEARTBEAT_KEY].map((queryKey) =>
          cache.invalidateQueries({ queryKey }),
        ),
      ),
  })
  if (forget.data?.isPending)
    return (
      <div className={classes.content}>
        <p role="status">
          The rules are on this computer, but {name} may still run them too. Leave Swarmdeck open and
          connected, so that it can stop {name}.
        </p>
        <ProgressFooter phase="done" onStop={control.close} onDone={control.close} />
      </div>
    )
  const describe = (): string => {
    if (leavesRules) return `This computer will no longer show the rules, backups and alerts of ${name}.`
    if (plan.data === undefined) return plan.isError ? '' : 'Checking the rules…'
    const count = plan.data.ruleCount
    return count === 0
      ? 'Alerts and auto-deploys will work only while Swarmdeck is open on this computer.'
      : `${count} ${count === 1 ? 'rule' : 'rules'} will return to this computer. Until you install another host, rules and auto-deploys run only while Swarmdeck is open.`
  }
  const mayBeRunning = hostError === null || ['ssh.authFailed', 'host.rootNeeded'].includes(hostError.code)
  const error = forget.error ?? plan.error
  return (
    <ConfirmForm
      fields={
        mayBeRunning && (
          <Checkbox
            label={`Leave the rules running on ${name}`}
            description="Select this if other people use the host."
            checked={leavesRules}
            onChange={(event) => setLeavesRules(event.currentTarget.checked)}
          />
        )
      }
      intro={describe()}
      consequences={leavesRules ? [] : (plan.data?.consequences ?? [])}
      confirm="Forget host"
      destructive
      waiting={!leavesRules && plan.data === undefined}
      busy={forget.isPending}
      error={error && errorData(error)}
      onClose={control.close}
      onConfirm={() => forget.mutate()}
    />
  )
}
