// Shows details of the traffic from one node to another.
// Explains why packets are lost, which firewall rule blocks them, and how to fix the problem.
import { Button, Checkbox } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import {
  formatTraffic,
  type BrokenRoute,
  type NetworkTest,
  isSavedByDefault,
} from '#shared/model/setup/networkTest.ts'
import type { Remedy } from '#shared/model/setup/machineCheck.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { CommandLine } from '#ui/CommandLine.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Status } from '#ui/status/status.ts'
import typography from '#ui/typography.module.css'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import { pairOf, ports, portsBetween } from './networkMatrix.ts'
import type { CellState, PairCell } from './ConnectivityGrid.tsx'
import classes from './NetworkTest.module.css'

const glyphs: Readonly<Record<CellState, Status>> = {
  open: 'ok',
  blocked: 'bad',
  busy: 'busy',
  waiting: 'idle',
  unknown: 'idle',
}

export interface NodePairDetailsProps {
  readonly cell: PairCell
  readonly test: NetworkTest
  readonly names: ReadonlyMap<string, string>
}

export function NodePairDetails({ cell, test, names }: NodePairDetailsProps) {
  const broken = test.broken.filter((route) => pairOf(route) === pairOf(cell))
  const [first] = broken
  const port = broken.length === 1 && first !== undefined ? `, ${formatTraffic(first.label)}` : ''
  return (
    <Panel
      title={
        <span className={classes.title}>
          <StatusGlyph status={glyphs[cell.state]} size={14} /> {names.get(cell.from)} to {names.get(cell.to)}
          {port}
        </span>
      }
    >
      <div className={classes.aside}>
        {broken.length === 0 && <Ports cell={cell} test={test} />}
        {broken.map((route) => (
          <BrokenRouteDetails key={route.port} route={route} names={names} />
        ))}
      </div>
    </Panel>
  )
}

function Ports({ cell, test }: Omit<NodePairDetailsProps, 'names'>) {
  const indexOf = (id: string): number => test.nodes.findIndex((node) => node.id === id)
  const tested = portsBetween(test, indexOf(cell.from), indexOf(cell.to))
  const reason = [cell.from, cell.to]
    .map((id) => test.nodes[indexOf(id)]?.untested ?? '')
    .find((each) => each !== '')
  return (
    <>
      {reason !== undefined && <p>{reason}</p>}
      {reason === undefined && tested.length === 0 && <p>This direction has not been tested yet.</p>}
      <ul className={classes.ports}>
        {tested.map(({ port, state }) => {
          const { label = '', purpose = '' } = ports.find((each) => each.port === port) ?? {}
          return (
            <li key={port}>
              <StatusLabel status={glyphs[state]}>
                {label} {purpose}
              </StatusLabel>
              <span className={typography.note}>{state === 'open' ? 'open' : 'could not be tested'}</span>
            </li>
          )
        })}
      </ul>
    </>
  )
}

function BrokenRouteDetails({
  route,
  names,
}: {
  readonly route: BrokenRoute
  readonly names: ReadonlyMap<string, string>
}) {
  return (
    <section className={classes.broken} aria-label={formatTraffic(route.label)}>
      <p>{route.reason}</p>
      <p className={typography.note}>
        Broken <RelativeTime at={route.since} prefix="for" />
        {route.tests === 1 && '. Swarmdeck will test again in a few seconds to confirm this.'}
      </p>
      {route.rule !== '' && (
        <>
          <h3>Blocking rule on {route.place}</h3>
          <pre className={classes.rule} tabIndex={0} aria-label="Blocking rule">
            {route.rule}
          </pre>
        </>
      )}
      {route.remedies.map((remedy) => (
        <OpenPortForm
          key={remedy.id}
          remedy={remedy}
          port={route.label}
          name={names.get(remedy.machineId) ?? ''}
        />
      ))}
    </section>
  )
}

interface OpenPortFormProps {
  readonly remedy: Remedy
  readonly port: string
  readonly name: string
}

function OpenPortForm({ remedy, port, name }: OpenPortFormProps) {
  const client = useClient()
  const connectionId = useConnectionId()
  const blocked = useDisabledReason()
  const { keep } = remedy
  const [isPersistent, setPersistent] = useState(isSavedByDefault(remedy))
  const run = useMutation({
    mutationFn: () =>
      client.actions.run({
        connectionId,
        action: { kind: 'node.openPort', node: remedy.machineId, port, lasting: isPersistent },
      }),
  })
  const commands = [...remedy.commands, ...(isPersistent ? (keep ?? []) : [])]
  return (
    <>
      <h3>Commands to run on {name}</h3>
      <CommandLine label="Commands" commands={commands.map(withSudo)} />
      {remedy.warning !== undefined && (
        <StatusLabel status="warn" wrap>
          {remedy.warning}
        </StatusLabel>
      )}
      {keep !== undefined && keep.length > 0 && (
        <Checkbox
          label="Keep the port open after a restart"
          description={`Otherwise the port will close when ${name} restarts`}
          checked={isPersistent}
          onChange={(event) => setPersistent(event.currentTarget.checked)}
        />
      )}
      {keep?.length === 0 && (
        <p className={typography.note}>
          The port will close again when {name} restarts, because Swarmdeck does not know how to save this
          node’s firewall rules.
        </p>
      )}
      <div>
        <DisabledReason reason={blocked}>
          <Button variant="default" loading={run.isPending} onClick={() => run.mutate()}>
            {remedy.label}
          </Button>
        </DisabledReason>
      </div>
      {run.isError && <ErrorNotice error={errorData(run.error)} title="Could not start the operation." />}
      <p className={typography.note}>Swarmdeck will then test the network again.</p>
      <p className={typography.note}>{remedy.note}</p>
    </>
  )
}

/** Wraps a command in a shell if it has operators or redirects, so that sudo applies to the whole command. */
const withSudo = (command: string): string =>
  /&&|[>|;]/.test(command) ? `sudo sh -c "${command.replaceAll(/["$\\`]/g, '\\$&')}"` : `sudo ${command}`
