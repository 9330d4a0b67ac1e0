// The wizard's second page. It checks the servers, prompts for missing input and shows the run's progress.
import { Button } from '@mantine/core'
import { IconPlayerStop, IconRefresh } from '@tabler/icons-react'
import { useEffect, useMemo, useRef } from 'react'
import type { Operation } from '../../../../shared/model/operation.ts'
import { machineEndpoint } from '../../../../shared/model/setup.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useOperations } from '../../../api/cluster.ts'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { Panel } from '../../../ui/Panel.tsx'
import { checkHeadline, runHeadline, waitsFor } from '../headline.ts'
import { mentions, placeSteps, type PlacedSteps } from '../run/placeSteps.ts'
import { RunFooter, useRun } from '../run/RunFooter.tsx'
import { RunLog } from '../run/RunLog.tsx'
import { StepLines } from '../run/StepLines.tsx'
import { PageLayout } from '../SetupFrame.tsx'
import { useSetup } from '../setupContext.ts'
import { useDeed } from '../useDeed.ts'
import { AdvancedPanel } from './AdvancedPanel.tsx'
import { unknownKeys } from './hostKeys.ts'
import { KeyBox } from './KeyBox.tsx'
import { MachineBlock } from './MachineBlock.tsx'
import { secretAsk } from './secretAsks.ts'
import { StepsPanel } from './StepsPanel.tsx'
import { SwarmPanel } from './SwarmPanel.tsx'
import classes from '../Setup.module.css'

export function CheckPage() {
  const { setup, names } = useSetup()
  const { machines } = setup.choices
  const known = useOperations().find(({ id }) => id === setup.operationId) ?? null
  const isBegun = setup.state === 'running' || setup.state === 'stopped'
  const operation = isBegun ? known : null
  const run = useRun()
  const check = useCheck()
  const keys = useMemo(() => unknownKeys(setup, names), [setup, names])
  const asks = useMemo(() => machines.flatMap((each) => secretAsk(setup, each) ?? []), [setup, machines])
  const placed = useMemo(() => placeSteps(setup, names, operation), [setup, names, operation])
  const isRunning = setup.state === 'running'
  const heldUp = new Set(
    setup.state === 'stopped' && operation?.action.kind === 'swarm.addMachines'
      ? culprits(operation, placed, names)
      : [],
  )
  const waits = waitsFor(names, keys, asks)
  const read = setup.checks.filter(({ state, facts }) => state === 'done' && facts !== null).length
  const isLooking = setup.checks.some(({ state }) => state !== 'done')
  return (
    <PageLayout
      {...(isBegun ? runHeadline(setup, operation) : checkHeadline(setup, names, waits))}
      problem={run.problem(operation)}
      footer={<RunFooter run={run} operation={operation} waits={waits} />}
    >
      {check.error !== null && <ErrorNotice error={check.error} title="The check could not be started." />}
      <div className={classes.columns}>
        <div className={classes.column}>
          <Panel
            title="Servers"
            count={isBegun ? machines.length : `${read} of ${machines.length} checked`}
            action={
              !isRunning && (
                <Button
                  size="xs"
                  variant="default"
                  leftSection={
                    isLooking ? (
                      <IconPlayerStop size={13} stroke={1.8} aria-hidden />
                    ) : (
                      <IconRefresh size={13} stroke={1.8} aria-hidden />
                    )
                  }
                  onClick={isLooking ? check.stop : check.again}
                >
                  {isLooking ? 'Stop checking' : 'Check again'}
                </Button>
              )
            }
            flush
          >
            {keys.length > 1 && !isRunning && (
              <div className={classes.allKeys}>
                <KeyBox keys={keys} />
              </div>
            )}
            <ul className={classes.machines}>
              {machines.map((machine) => (
                <MachineBlock
                  key={machine.id}
                  machine={machine}
                  keys={keys}
                  asks={asks}
                  steps={placed.byMachine.get(machine.id) ?? []}
                  {...(heldUp.has(machine.id) && machines.length > 1
                    ? { onLeaveOut: () => run.begin([machine.id]) }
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
              {placed.others.length > 0 && (
                <Panel title="The swarm">
                  <StepLines steps={placed.others} of="the swarm" />
                </Panel>
              )}
              <RunLog operation={operation} />
            </>
          )}
          <SwarmPanel />
          {!isBegun && <StepsPanel />}
        </div>
      </div>
    </PageLayout>
  )
}

/** A server counts as failed if one of its steps failed or the operation's error mentions it. */
const culprits = (
  operation: Operation | null,
  { byMachine }: PlacedSteps,
  names: ReadonlyMap<string, string>,
): readonly string[] =>
  [...names].flatMap(([id, name]) =>
    byMachine.get(id)?.some(({ state }) => state === 'failed') === true ||
    mentions(operation?.error?.message ?? '', name)
      ? [id]
      : [],
  )

/** Automatically checks each unchecked server once. */
function useCheck() {
  const { setup, saved } = useSetup()
  const client = useClient()
  const { run, error } = useDeed()
  const asked = useRef(new Set<string>())
  const { id, state, choices, checks, inside } = setup
  useEffect(() => {
    if (state === 'running') return
    const known = new Set([...inside, ...checks.map((each) => each.machineId)])
    const unchecked = choices.machines.filter((machine) => {
      // A server must be checked again if its connection settings change.
      const way = `${machine.id} ${JSON.stringify(machineEndpoint(machine, choices.shared))}`
      if (known.has(machine.id) || asked.current.has(way)) return false
      asked.current.add(way)
      return true
    })
    if (unchecked.length === 0) return
    void run(async () => {
      await saved()
      await client.setup.check({ id, machineIds: unchecked.map((each) => each.id) })
    })
  }, [client, run, saved, id, state, choices, checks, inside])
  return {
    error,
    again: () => void run(() => client.setup.check({ id })),
    stop: () => void run(() => client.setup.stopChecking({ id })),
  }
}
