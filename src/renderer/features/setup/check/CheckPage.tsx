// The wizard's second page. It checks the servers, prompts for host keys and passwords, and shows the
// progress of the setup.
import { Button } from '@mantine/core'
import { IconPlayerStop, IconRefresh } from '@tabler/icons-react'
import { useEffect, useMemo, useRef } from 'react'
import { machineEndpoint } from '#shared/model/setup/setup.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useOperations } from '#api/clusterHooks.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { HostKeyPrompt } from '../../connections/HostKeyPrompt.tsx'
import { checkHeadline, runHeadline, describeRequiredInput } from '../checkPageHeadline.ts'
import { groupSteps, type GroupedSteps } from '../run/groupSteps.ts'
import { RunFooter, useRunControls } from '../run/RunFooter.tsx'
import { RunLog } from '../run/RunLog.tsx'
import { SetupStepList } from '../run/SetupStepList.tsx'
import { canSkip } from '../serverRoles.ts'
import { PageLayout } from '../SetupFrame.tsx'
import { useSetup } from '../setupContext.ts'
import { useAsyncRequest } from '../useAsyncRequest.ts'
import { NewNodeNotices } from '../../dataPins/PinOffer.tsx'
import { AdvancedPanel } from './AdvancedPanel.tsx'
import { findUnknownKeys } from './hostKeys.ts'
import { MachineStatusPanel } from './MachineStatusPanel.tsx'
import { findSecretPrompt } from './credentialPrompts.ts'
import { findSharedFindings } from './sharedFindings.ts'
import { SharedFindingsPanel } from './SharedFindingsPanel.tsx'
import { StepsPanel } from './StepsPanel.tsx'
import { SwarmPreviewPanel } from './SwarmPreviewPanel.tsx'
import { countChecked } from './groupCheckResults.ts'
import classes from '../Setup.module.css'

export function CheckPage() {
  const { setup, names } = useSetup()
  const { machines } = setup.choices
  const existing = useOperations().find(({ id }) => id === setup.operationId) ?? null
  const hasStarted = setup.state === 'running' || setup.state === 'stopped'
  const operation = hasStarted ? existing : null
  const run = useRunControls()
  const check = useServerChecks()
  const keys = useMemo(() => findUnknownKeys(setup, names), [setup, names])
  const prompts = useMemo(
    () => machines.flatMap((each) => findSecretPrompt(setup, each) ?? []),
    [setup, machines],
  )
  const shownError = setup.state === 'stopped' ? operation?.error?.message : undefined
  const groupedSteps = useMemo(() => groupSteps(names, operation, shownError), [names, operation, shownError])
  const shared = findSharedFindings(setup)
  const isRunning = setup.state === 'running'
  const failedIds = new Set(
    setup.state === 'stopped' && operation?.action.kind === 'swarm.addMachines'
      ? findFailedMachines(groupedSteps, names)
      : [],
  )
  const requiredInput = describeRequiredInput(names, keys, prompts)
  const checkedCount = countChecked(setup)
  const isChecking = setup.checks.some(({ state }) => state !== 'done')
  return (
    <PageLayout
      {...(hasStarted ? runHeadline(setup, operation) : checkHeadline(setup, names, requiredInput))}
      problem={run.renderError(operation)}
      footer={<RunFooter run={run} operation={operation} requiredInput={requiredInput} />}
    >
      {check.error !== null && <ErrorNotice error={check.error} title="The check could not be started." />}
      <div className={classes.columns}>
        <div className={classes.column}>
          <Panel
            title="Servers"
            count={hasStarted ? machines.length : `${checkedCount} of ${machines.length} checked`}
            action={
              !isRunning && (
                <Button
                  size="xs"
                  variant="default"
                  leftSection={
                    isChecking ? (
                      <IconPlayerStop size={13} stroke={1.8} aria-hidden />
                    ) : (
                      <IconRefresh size={13} stroke={1.8} aria-hidden />
                    )
                  }
                  onClick={isChecking ? check.stop : check.again}
                >
                  {isChecking ? 'Stop checking' : 'Check again'}
                </Button>
              )
            }
            flush
          >
            {keys.length > 0 && !isRunning && (
              <div className={classes.allKeys}>
                <HostKeyPrompt
                  keys={keys}
                  onTrusted={(trusted) => check.only(trusted.flatMap((each) => each.machineIds))}
                />
              </div>
            )}
            <ul className={classes.machines}>
              {!isRunning &&
                shared.groups.map((group) => (
                  <SharedFindingsPanel key={group.machineIds.join()} {...group} />
                ))}
              {machines.map((machine) => (
                <MachineStatusPanel
                  key={machine.id}
                  machine={machine}
                  keys={keys}
                  prompts={prompts}
                  isShown={(item) => !shared.items.has(item)}
                  steps={groupedSteps.byMachine.get(machine.id) ?? []}
                  {...(failedIds.has(machine.id) && canSkip(setup, machine.id)
                    ? { onSkip: () => run.start([machine.id]) }
                    : {})}
                />
              ))}
            </ul>
          </Panel>
          {!isRunning && <AdvancedPanel />}
        </div>
        <div className={classes.column}>
          {operation !== null && (
            <>
              {groupedSteps.others.length > 0 && (
                <Panel title="The swarm">
                  <SetupStepList steps={groupedSteps.others} subject="the swarm" />
                </Panel>
              )}
              <RunLog operation={operation} />
            </>
          )}
          {setup.kind === 'join' && <NewNodeNotices connectionId={setup.connectionId ?? ''} />}
          <SwarmPreviewPanel />
          {!hasStarted && <StepsPanel />}
        </div>
      </div>
    </PageLayout>
  )
}

/** If a step for the whole swarm failed, any server may be the cause. */
const findFailedMachines = ({ byMachine, others }: GroupedSteps, names: ReadonlyMap<string, string>) =>
  [...names.keys()].filter((id) =>
    [...(byMachine.get(id) ?? []), ...others].some(({ state }) => state === 'failed'),
  )

/** Starts a check for every server that has not been checked. Returns functions to repeat or stop the checks. */
function useServerChecks() {
  const { setup, waitForSave } = useSetup()
  const client = useClient()
  const { run, error } = useAsyncRequest()
  const requestedEndpoints = useRef(new Set<string>())
  const { id, state, choices, checks, inside } = setup
  useEffect(() => {
    if (state === 'running') return
    const existing = new Set([...inside, ...checks.map((each) => each.machineId)])
    const unchecked = choices.machines.filter((machine) => {
      // A server must be checked again if its connection settings change.
      const endpointKey = `${machine.id} ${JSON.stringify(machineEndpoint(machine, choices.shared))}`
      if (existing.has(machine.id) || requestedEndpoints.current.has(endpointKey)) return false
      requestedEndpoints.current.add(endpointKey)
      return true
    })
    if (unchecked.length === 0) return
    void run(async () => {
      await waitForSave()
      await client.setup.check({ id, machineIds: unchecked.map((each) => each.id) })
    })
  }, [client, run, waitForSave, id, state, choices, checks, inside])
  return {
    error,
    again: () => void run(() => client.setup.check({ id })),
    only: (machineIds: string[]) => run(() => client.setup.check({ id, machineIds })),
    stop: () => void run(() => client.setup.stopChecking({ id })),
  }
}
