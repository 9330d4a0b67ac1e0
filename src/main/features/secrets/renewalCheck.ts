// Compares the certificate that the updated services serve on their nodes with the new one. Another certificate
// is a failure only if the same name and port served the old one before, because a proxy can have several.
import { once } from 'node:events'
import { isIP } from 'node:net'
import tls from 'node:tls'
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { ActionContext } from '#core/actions/defineAction.ts'
import type { Step } from '#core/actions/steps.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { findRunningNodes } from '#core/state/findRunningNodes.ts'
import type { Renewal } from './renewalPlan.ts'
import type { RotationPlan } from './rotationPlan.ts'

const HTTPS_PORTS = [443, 8443]
const MAX_NAMES = 3
const HANDSHAKE_TIMEOUT_MS = 5000
/** A proxy listens, and loads its certificates, some time after its task has started. */
const START_TIMEOUT_MS = 30_000

/** Call this before the renewal changes anything. `onNote` receives a text to append to the result. */
export async function prepareCertificateCheck(
  plan: RotationPlan,
  { previous, next }: Renewal,
  context: ActionContext,
  onNote: (note: string) => void,
): Promise<Step> {
  const names = next.names.filter((name) => isIP(name) === 0)
  const ordered = new Set([...names.filter((name) => previous.names.includes(name)), ...names])
  const hosts = [...ordered].slice(0, MAX_NAMES).map((name) => name.replace('*', 'swarmdeck-check'))
  const before = await readServed(plan, hosts, context)
  const expected = new Set(
    before.filter((each) => each.fingerprint === previous.fingerprint).map(({ id }) => id),
  )
  return {
    title: 'Check the certificate',
    async *run(_, signal) {
      for await (const attempt of pollAttempts({ intervalMs: 1000, signal })) {
        const served = await readServed(plan, hosts, { ...context, signal })
        const good = served.find(({ fingerprint }) => fingerprint === next.fingerprint)
        const bad = served.filter(
          ({ id, fingerprint }) => expected.has(id) && fingerprint !== next.fingerprint,
        )
        if (good && bad.length === 0)
          return { state: 'done', detail: `${good.label} serves the new certificate` }
        if (signal.aborted) break
        if (expected.size > 0 && attempt.elapsedMs() < START_TIMEOUT_MS) {
          yield { detail: 'Waiting for the new certificate' }
          continue
        }
        const wrong = bad.find(({ fingerprint }) => fingerprint !== null)
        if (wrong)
          throw new AppError('operation.failed', `${wrong.label} does not serve the new certificate.`, {
            hint: 'Check the service’s log. No old version was removed, so you can undo the renewal.',
          })
        onNote('. The served certificate was not verified')
        return { state: 'skipped', detail: 'Not verified: no HTTPS port could be shown to serve it' }
      }
      return { state: 'stopped' }
    },
  }
}

async function readServed({ affected }: RotationPlan, hosts: readonly string[], context: ActionContext) {
  const { services, tasks, nodes } = await context.tools.clusterState(context.signal)
  const endpoints = affected.flatMap(({ id, name }) => {
    const { ports = [], usesHostNetwork } = services.get(id) ?? {}
    const https = ports.filter(({ target, published }) =>
      HTTPS_PORTS.some((port) => port === target || port === published),
    )
    const open = usesHostNetwork === true ? HTTPS_PORTS : https.flatMap(({ published }) => published ?? [])
    return [...findRunningNodes(tasks, id)]
      .flatMap((nodeId) => nodes.get(nodeId) ?? [])
      .flatMap(({ hostname, address }) =>
        open.flatMap((port) =>
          hosts.map((host) => ({
            id: `${id} ${host}:${port}`,
            label: `${name} on ${hostname}`,
            address,
            port,
            host,
          })),
        ),
      )
  })
  return Promise.all(
    endpoints.map(async (each) => ({
      ...each,
      fingerprint: await readFingerprint(each, context).catch(() => null),
    })),
  )
}

/** Connects from the manager, because the nodes may be behind a bastion. */
async function readFingerprint(
  { address, port, host }: { readonly address: string; readonly port: number; readonly host: string },
  context: ActionContext,
): Promise<string | null> {
  const signal = withTimeout(context.signal, HANDSHAKE_TIMEOUT_MS)
  const socket = await (await context.tools.connectedHost(signal)).connect?.(address, port, signal)
  if (socket === undefined) return null
  const client = tls.connect({ socket, servername: host, rejectUnauthorized: false }).on('error', () => {})
  try {
    await once(client, 'secureConnect', { signal })
    return client.getPeerCertificate().fingerprint256
  } finally {
    client.destroy()
  }
}
