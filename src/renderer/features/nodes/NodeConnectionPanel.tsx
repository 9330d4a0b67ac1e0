// Shows how Swarmdeck connects to a node and whether that connection works. The user can test the connection
// or enter custom settings.
import { Button } from '@mantine/core'
import { useState } from 'react'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useTransportStatus } from '#api/clusterHooks.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { VerifyHostKeyDialog } from '../connections/VerifyHostKeyDialog.tsx'
import { hostKeyOf } from '../connections/sshErrorDetails.ts'
import { formatLatency } from '../connections/latency.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { NodeAuthPrompt } from '../nodeConnections/NodeAuthPrompt.tsx'
import {
  linkStatus,
  describeRootAccess,
  listRouteAttempts,
  describeRoute,
} from '../nodeConnections/formatNodeConnection.ts'
import { NodeConnectionDialog } from './NodeConnectionDialog.tsx'
import classes from './NodeDetails.module.css'
import { confirmRemoval } from '#ui/dialog/ConfirmRemoval.tsx'

export interface NodeConnectionPanelProps {
  readonly connectionId: string
  readonly node: SwarmNode
  readonly link: NodeConnectionInfo
}

type OpenDialog = 'way' | 'key' | null

export function NodeConnectionPanel({ connectionId, node, link }: NodeConnectionPanelProps) {
  const client = useClient()
  const transport = useTransportStatus()
  const [open, setOpen] = useState<OpenDialog>(null)
  const [busy, setBusy] = useState<'test' | null>(null)
  const blocked = transport.state === 'open' ? null : 'The page has lost its connection to Swarmdeck'
  const { state } = link
  const failure = state.state === 'failed' ? state.error : null
  const hasNoRoute = failure?.code === 'nodeLink.none'
  const hostKey = failure?.code === 'ssh.hostKeyUnknown' ? hostKeyOf(failure) : null
  const testing = (busy === 'test' && state.state !== 'asking') || state.state === 'testing'

  const run = (kind: 'test', work: Promise<unknown>) => {
    setBusy(kind)
    work.catch(notifyError).finally(() => setBusy(null))
  }
  const test = () => run('test', client.nodes.testLink({ connectionId, node: node.id, ask: true }))
  const removeCustomRoute = () =>
    confirmRemoval(`Remove the custom route to ${node.hostname}?`, {
      intro: 'Its address and saved credentials will be deleted.',
      confirm: 'Remove route',
      remove: () => client.nodes.clearLink({ connectionId, node: node.id }),
    })

  return (
    <section className={classes.section} aria-labelledby="node-link">
      <h2 id="node-link">Connection to this node</h2>
      <p>
        Swarmdeck uses this connection to run commands on the node and to access its files and certificates.
      </p>
      <DescriptionList facts={factsOf(link)} />
      <NodeAuthPrompt connectionId={connectionId} link={link} />
      {failure !== null && hasNoRoute && (
        <div className={classes.none}>
          <p>
            <b>No connection to {node.hostname}.</b>
          </p>
          <p>{failure.message}</p>
          <p>{failure.hint}</p>
        </div>
      )}
      {failure !== null && !hasNoRoute && (
        <div className={classes.failure}>
          <ErrorNotice
            error={failure}
            title={`${node.hostname} cannot be reached.`}
            {...(hostKey === null ? { onRetry: test, retryLabel: 'Test again' } : {})}
            action={
              hostKey !== null && (
                <>
                  <Button variant="default" size="xs" onClick={() => setOpen('key')}>
                    Verify host key…
                  </Button>
                  <Button size="xs" variant="default" onClick={test}>
                    Test again
                  </Button>
                </>
              )
            }
          />
          <RouteAttempts link={link} />
        </div>
      )}
      <div className={classes.actions}>
        {failure === null && (
          <DisabledReason reason={blocked}>
            <Button variant="default" loading={testing} onClick={test}>
              Test connection
            </Button>
          </DisabledReason>
        )}
        <DisabledReason reason={blocked}>
          <Button variant="default" onClick={() => setOpen('way')}>
            Set custom route…
          </Button>
        </DisabledReason>
        {link.own !== null && (
          <DisabledReason reason={blocked}>
            <Button variant="subtle" color="gray" onClick={removeCustomRoute}>
              Remove custom route…
            </Button>
          </DisabledReason>
        )}
      </div>
      {open === 'way' && (
        <NodeConnectionDialog
          connectionId={connectionId}
          node={node}
          link={link}
          onClose={() => setOpen(null)}
        />
      )}
      {open === 'key' && hostKey !== null && (
        <VerifyHostKeyDialog
          name={node.hostname}
          hostKey={hostKey}
          onClose={() => setOpen(null)}
          onTrusted={test}
        />
      )}
    </section>
  )
}

function factsOf(link: NodeConnectionInfo) {
  const { state } = link
  const { status, word } = linkStatus(state)
  const testedAt =
    state.state === 'ready' || (state.state === 'failed' && state.error.code !== 'nodeLink.none')
      ? state.testedAt
      : null
  return [
    {
      label: 'State',
      value: (
        <div role="status">
          <StatusLabel status={status}>{word}</StatusLabel>
          {state.state === 'testing' && <p className={typography.note}>{state.step}</p>}
        </div>
      ),
    },
    ...(link.way === null ? [] : [{ label: 'Route', value: describeRoute(link.way) }]),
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
          ...(state.root
            ? [{ label: 'Root access', value: describeRootAccess(state.root, link.address) }]
            : []),
        ]
      : []),
    ...(testedAt === null
      ? []
      : [{ label: 'Last test', value: <RelativeTime at={testedAt} suffix="ago" /> }]),
    ...(state.state === 'untested'
      ? [{ label: 'Last test', value: 'Not tested since Swarmdeck started' }]
      : []),
  ]
}

function RouteAttempts({ link }: { readonly link: NodeConnectionInfo }) {
  const attempts = listRouteAttempts(link)
  if (attempts.length === 0) return null
  return (
    <ul className={classes.tried} aria-label="Connection attempts">
      {attempts.map(({ way, address, message }) => (
        <li key={`${way} ${address} ${message}`}>
          {way}, <span className={classes.mono}>{address}</span>: {message}
        </li>
      ))}
    </ul>
  )
}
