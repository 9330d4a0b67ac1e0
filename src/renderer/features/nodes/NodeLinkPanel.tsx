// The direct connection to a node: its route, status, errors and settings.
import { Button } from '@mantine/core'
import { useState } from 'react'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useClusterSelect, useWireState } from '../../api/cluster.ts'
import { DisabledReason } from '../../ui/DisabledReason.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { FactList } from '../../ui/FactList.tsx'
import { RelativeTime } from '../../ui/RelativeTime.tsx'
import { StatusWord } from '../../ui/StatusWord.tsx'
import typography from '../../ui/typography.module.css'
import { FirstContactDialog } from '../connections/FirstContactDialog.tsx'
import { hostKeyOf } from '../connections/hostKeyDetails.ts'
import { formatLatency } from '../connections/latency.ts'
import { tellFailure } from '../connections/tellFailure.ts'
import { LinkQuestion } from './LinkQuestion.tsx'
import { linkStatus, rootWords, triedWays, wayWords } from './linkWords.ts'
import { NodeWayDialog } from './NodeWayDialog.tsx'
import classes from './NodeMachine.module.css'

export interface NodeLinkPanelProps {
  readonly connectionId: string
  readonly node: SwarmNode
  readonly link: NodeLink
}

type Open = 'way' | 'key' | null

export function NodeLinkPanel({ connectionId, node, link }: NodeLinkPanelProps) {
  const client = useClient()
  const wire = useWireState()
  const demo = useClusterSelect(({ connection }) => connection.demo)
  const [open, setOpen] = useState<Open>(null)
  const [busy, setBusy] = useState<'test' | 'forget' | null>(null)
  const blocked = wire.state === 'open' ? null : 'The page has lost its connection to Swarmdeck'
  const { state } = link
  const failure = state.state === 'failed' ? state.error : null
  const isNone = failure?.code === 'nodeLink.none'
  const hostKey = failure?.code === 'ssh.hostKeyUnknown' ? hostKeyOf(failure) : null
  const testing = (busy === 'test' && state.state !== 'asking') || state.state === 'testing'

  const run = (kind: 'test' | 'forget', work: Promise<unknown>) => {
    setBusy(kind)
    work.catch(tellFailure).finally(() => setBusy(null))
  }
  const test = () => run('test', client.nodes.testLink({ connectionId, node: node.id, ask: true }))
  const forget = () => run('forget', client.nodes.clearLink({ connectionId, node: node.id }))

  return (
    <section className={classes.section} aria-labelledby="node-link">
      <h2 id="node-link">Connection to this node</h2>
      <p>Used for files, commands and certificates on this node.</p>
      <FactList facts={factsOf(link)} />
      <LinkQuestion connectionId={connectionId} link={link} />
      {failure !== null && isNone && (
        <div className={classes.none}>
          <p>
            <b>No connection to {node.hostname}.</b>
          </p>
          <p>{failure.message}</p>
          <p>{failure.hint}</p>
        </div>
      )}
      {failure !== null && !isNone && (
        <div className={classes.failure}>
          <ErrorNotice
            error={failure}
            title={`${node.hostname} cannot be reached.`}
            {...(hostKey === null ? { onRetry: test, retryLabel: 'Test again' } : {})}
            action={
              hostKey !== null && (
                <>
                  <Button size="xs" onClick={() => setOpen('key')}>
                    Verify host key…
                  </Button>
                  <Button size="xs" variant="default" onClick={test}>
                    Test again
                  </Button>
                </>
              )
            }
          />
          <TriedWays link={link} />
        </div>
      )}
      <div className={classes.actions}>
        {failure === null && (
          <DisabledReason reason={blocked}>
            <Button
              variant={state.state === 'untested' ? 'filled' : 'default'}
              loading={testing}
              onClick={test}
            >
              Test connection
            </Button>
          </DisabledReason>
        )}
        <DisabledReason reason={blocked}>
          <Button variant={isNone && !demo ? 'filled' : 'default'} onClick={() => setOpen('way')}>
            Set custom route…
          </Button>
        </DisabledReason>
        {link.own !== null && (
          <DisabledReason reason={blocked}>
            <Button variant="subtle" color="gray" loading={busy === 'forget'} onClick={forget}>
              Remove custom route
            </Button>
          </DisabledReason>
        )}
      </div>
      {open === 'way' && (
        <NodeWayDialog connectionId={connectionId} node={node} link={link} onClose={() => setOpen(null)} />
      )}
      {open === 'key' && hostKey !== null && (
        <FirstContactDialog
          name={node.hostname}
          hostKey={hostKey}
          onClose={() => setOpen(null)}
          onTrusted={test}
        />
      )}
    </section>
  )
}

function factsOf(link: NodeLink) {
  const { state } = link
  const { status, word } = linkStatus(state)
  const tested =
    state.state === 'ready' || (state.state === 'failed' && state.error.code !== 'nodeLink.none')
      ? state.testedAt
      : null
  return [
    {
      label: 'State',
      value: (
        <div role="status">
          <StatusWord status={status}>{word}</StatusWord>
          {state.state === 'testing' && <p className={typography.note}>{state.step}</p>}
        </div>
      ),
    },
    ...(link.way === null ? [] : [{ label: 'Route', value: wayWords(link.way) }]),
    ...(link.address === ''
      ? []
      : [{ label: 'Address', value: <span className={classes.mono}>{link.address}</span> }]),
    ...(state.state === 'ready'
      ? [
          {
            label: 'Response',
            value: [
              ...(state.latencyMs === null ? [] : [formatLatency(state.latencyMs)]),
              `Engine ${state.engineVersion}`,
            ].join(', '),
          },
          { label: 'Root access', value: rootWords(state.root, link.address) },
        ]
      : []),
    ...(tested === null ? [] : [{ label: 'Tested', value: <RelativeTime at={tested} suffix="ago" /> }]),
    ...(state.state === 'untested' ? [{ label: 'Tested', value: 'Not since Swarmdeck started' }] : []),
  ]
}

function TriedWays({ link }: { readonly link: NodeLink }) {
  const tried = triedWays(link)
  if (tried.length === 0) return null
  return (
    <ul className={classes.tried} aria-label="Connection attempts">
      {tried.map(({ way, address, message }) => (
        <li key={`${way} ${address} ${message}`}>
          {way}, <span className={classes.mono}>{address}</span>: {message}
        </li>
      ))}
    </ul>
  )
}
