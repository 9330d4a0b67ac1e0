// Shows the resulting swarm's name, managers and fault tolerance.
import { TextInput } from '@mantine/core'
import { useState } from 'react'
import { connectionName } from '../../../../shared/model/connection.ts'
import { useConnections } from '../../../api/cluster.ts'
import { Panel } from '../../../ui/Panel.tsx'
import { QuorumComb } from '../../../ui/QuorumComb.tsx'
import { StatusWord } from '../../../ui/StatusWord.tsx'
import { founderOf, managersOf, managersWords } from '../plans.ts'
import { useSetup } from '../setupContext.ts'
import { useNodesJoined } from '../useNodesJoined.ts'
import classes from '../Setup.module.css'

export function SwarmPanel() {
  const { setup, names } = useSetup()
  const nodes = useNodesJoined(setup)
  const standing = nodes.filter((each) => each.manager !== null)
  const founder = founderOf(setup)
  const { status, title, sentence } = managersWords(setup, {
    managers: standing.length,
    workers: nodes.length - standing.length,
  })
  const managers = [
    ...standing.map(({ id, hostname, manager }) => ({
      id,
      name: hostname,
      leader: manager?.leader === true,
      reachable: manager?.reachability !== 'unreachable',
    })),
    ...managersOf(setup).map((id) => ({
      id,
      name: inCell(names.get(id) ?? id),
      leader: id === founder,
      reachable: true,
      note: setup.kind === 'join' ? 'joining' : 'follower',
    })),
  ]
  return (
    <Panel title="Swarm">
      <div className={classes.swarm}>
        {setup.kind === 'new' && <SwarmName />}
        <div className={classes.managers}>
          {managers.length > 0 && <QuorumComb managers={managers} />}
          <div>
            <StatusWord status={status} strong>
              {title}
            </StatusWord>
            <p className={classes.explanation}>{sentence}</p>
          </div>
        </div>
      </div>
    </Panel>
  )
}

/** Keeps only the last octet of an IP address, which is enough to tell servers apart. */
const inCell = (name: string): string => (/^[\d.]+$/.test(name) ? name.replace(/^.*\./, '.') : name)

/** Saves every valid edit immediately. */
function SwarmName() {
  const { setup, change } = useSetup()
  const { list } = useConnections()
  const [typed, setTyped] = useState(setup.choices.name)
  const problemOf = (text: string): string | null => {
    const parsed = connectionName.safeParse(text)
    if (!parsed.success) return parsed.error.issues[0]?.message ?? 'Give the swarm a name.'
    const isTaken = (list ?? []).some(
      ({ connection }) =>
        connection.id !== setup.connectionId && connection.name.toLowerCase() === parsed.data.toLowerCase(),
    )
    return isTaken ? `Another cluster is called ${parsed.data}.` : null
  }
  const said = setup.notReady?.field === 'choices.name' ? setup.notReady.message : null
  return (
    <TextInput
      label="Name"
      value={typed}
      error={problemOf(typed) ?? said}
      disabled={setup.state === 'running'}
      onChange={(event) => {
        const text = event.currentTarget.value
        setTyped(text)
        if (problemOf(text) === null) change({ name: text.trim() })
      }}
      autoComplete="off"
      spellCheck={false}
    />
  )
}
