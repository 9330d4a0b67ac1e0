// Details for one direction between two nodes: why packets are lost, the blocking rule and the fix.
import { Button, Checkbox } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import { useState } from 'react'
import type { BrokenWay, NetworkTest } from '../../../../shared/model/networkTest.ts'
import type { Remedy } from '../../../../shared/model/machineCheck.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useConnectionId } from '../../../api/cluster.ts'
import { errorData } from '../../../api/followStream.ts'
import { CommandLine } from '../../../ui/CommandLine.tsx'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { Panel } from '../../../ui/Panel.tsx'
import { RelativeTime } from '../../../ui/RelativeTime.tsx'
import { StatusGlyph } from '../../../ui/StatusGlyph.tsx'
import { StatusWord } from '../../../ui/StatusWord.tsx'
import type { Status } from '../../../ui/status.ts'
import typography from '../../../ui/typography.module.css'
import { useBlocked } from '../../actions/useBlocked.ts'
import { pairOf, ports, portsBetween } from './networkMatrix.ts'
import type { CellState, PairCell } from './PairGrid.tsx'
import classes from './NetworkTest.module.css'

const glyphs: Readonly<Record<CellState, Status>> = {
  open: 'ok',
  blocked: 'bad',
  busy: 'busy',
  waiting: 'idle',
  unknown: 'idle',
}

export interface PairAsideProps {
  readonly cell: PairCell
  readonly test: NetworkTest
  readonly names: ReadonlyMap<string, string>
}

export function PairAside({ cell, test, names }: PairAsideProps) {
  const broken = test.broken.filter((way) => pairOf(way) === pairOf(cell))
  const [first] = broken
  const port = broken.length === 1 && first !== undefined ? `, ${shownPort(first.label)}` : ''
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
        {broken.map((way) => (
          <Broken key={way.port} way={way} names={names} />
        ))}
      </div>
    </Panel>
  )
}

/** `4789/udp` → `UDP 4789` */
const shownPort = (label: string): string => {
  const [port = '', proto = ''] = label.split('/')
  return `${proto.toUpperCase()} ${port}`
}

function Ports({ cell, test }: Omit<PairAsideProps, 'names'>) {
  const place = (id: string): number => test.nodes.findIndex((node) => node.id === id)
  const tried = portsBetween(test, place(cell.from), place(cell.to))
  const reason = [cell.from, cell.to]
    .map((id) => test.nodes[place(id)]?.untested ?? '')
    .find((each) => each !== '')
  return (
    <>
      {reason !== undefined && <p>{reason}</p>}
      {reason === undefined && tried.length === 0 && <p>This direction has not been tested yet.</p>}
      <ul className={classes.ports}>
        {tried.map(({ port, state }) => {
          const { label = '', use = '' } = ports.find((each) => each.port === port) ?? {}
          return (
            <li key={port}>
              <StatusWord status={glyphs[state]}>
                {label} {use}
              </StatusWord>
              <span className={typography.note}>{state === 'open' ? 'open' : 'could not be tested'}</span>
            </li>
          )
        })}
      </ul>
    </>
  )
}

function Broken({ way, names }: { readonly way: BrokenWay; readonly names: ReadonlyMap<string, string> }) {
  return (
    <section className={classes.broken} aria-label={shownPort(way.label)}>
      <p>{way.reason}</p>
      <p className={typography.note}>
        Broken for <RelativeTime at={way.since} />
        {way.tests === 1 && '. Swarmdeck will test again in a few seconds to confirm this.'}
      </p>
      {way.rule !== '' && (
        <>
          <h3>Rule on {way.place}</h3>
          <pre className={classes.rule} tabIndex={0} aria-label="Blocking rule">
            {way.rule}
          </pre>
        </>
      )}
      {way.remedies.map((remedy) => (
        <Open key={remedy.id} remedy={remedy} port={way.label} name={names.get(remedy.machineId) ?? ''} />
      ))}
    </section>
  )
}

interface OpenProps {
  readonly remedy: Remedy
  readonly port: string
  readonly name: string
}

function Open({ remedy, port, name }: OpenProps) {
  const client = useClient()
  const connectionId = useConnectionId()
  const blocked = useBlocked()
  const { keep } = remedy
  // Off by default if it would install a package.
  const [isLasting, setLasting] = useState(
    keep !== undefined && keep.length > 0 && !keep.join().includes('install'),
  )
  const run = useMutation({
    mutationFn: () =>
      client.actions.run({
        connectionId,
        action: { kind: 'node.openPort', node: remedy.machineId, port, lasting: isLasting },
      }),
  })
  const commands = [...remedy.commands, ...(isLasting ? (keep ?? []) : [])]
  return (
    <>
      <h3>Fix to run on {name}</h3>
      <CommandLine label="Commands" wrap commands={commands.map(withSudo)} />
      {keep !== undefined && keep.length > 0 && (
        <Checkbox
          label="Keep it open after a restart"
          description={`Otherwise the port closes when ${name} restarts`}
          checked={isLasting}
          onChange={(event) => setLasting(event.currentTarget.checked)}
        />
      )}
      {keep?.length === 0 && (
        <p className={typography.note}>
          The port closes again when {name} restarts, because Swarmdeck does not know how to save its firewall
          rules.
        </p>
      )}
      <div>
        <DisabledReason reason={blocked}>
          <Button loading={run.isPending} onClick={() => run.mutate()}>
            {remedy.label}
          </Button>
        </DisabledReason>
      </div>
      {run.isError && <ErrorNotice error={errorData(run.error)} title="Could not start the operation." />}
      <p className={typography.note}>Swarmdeck then tests the network again.</p>
      <p className={typography.note}>{remedy.note}</p>
    </>
  )
}

/** Commands with operators or redirects need their own shell to run entirely as root. */
const withSudo = (command: string): string =>
  /&&|[>|;]/.test(command) ? `sudo sh -c "${command.replaceAll(/["$\\`]/g, '\\$&')}"` : `sudo ${command}`
