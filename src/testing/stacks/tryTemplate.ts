// Deploys a built-in template on the first node of the test swarm, checks that it works, and removes it.
import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { parse, stringify } from 'yaml'
import { z } from 'zod'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { addressOfNode, tryOn } from '../lab/labMachines.ts'
import { dockerOn, formatOperation, type LabApp } from '../lab/labApp.ts'
import { eventually } from '../lab/eventually.ts'
import { removeStack } from '../lab/labStack.ts'
import type { Template } from '../../main/features/stacks/templates/template.ts'

const STACK = 'trial'
const STACK_FILTER = `label=com.docker.stack.namespace=${STACK}`
const PAGE_PORT = 18_095
const FIELD_VALUES: Readonly<Record<string, string>> = { FIRST_SITE: 'whoami.test' }

export interface TrialOptions {
  /** If set, every service uses this image, so that `tryTemplate` itself can be tested without Docker Hub. */
  readonly image?: string | undefined
  readonly timeoutMs: number
  /** How long the tasks must run without being replaced. This detects crash loops. */
  readonly stableMs: number
}

export interface TrialResult {
  readonly outcome: 'works' | 'notHealthy' | 'noResponse'
  /** The task states and logs, if the template failed. */
  readonly report: string
}

export async function tryTemplate(
  lab: LabApp,
  { entry }: Template,
  { image, timeoutMs, stableMs }: TrialOptions,
): Promise<TrialResult> {
  const { app, connectionId, context } = lab
  const values = entry.fields.map(({ name, of, value }): [string, string] => [
    name,
    of === 'port' ? String(PAGE_PORT + 1) : (FIELD_VALUES[name] ?? (value || 'trial@example.com')),
  ])
  const answers = { node: 'node1', domain: '', port: PAGE_PORT, values: Object.fromEntries(values) }
  const target = { connectionId, stack: STACK }
  const filled = await app.handlers.templates.files(
    { ...target, catalogue: '', id: entry.id, answers },
    context,
  )
  const plan = await app.handlers.stacks.plan(
    { ...target, prune: false, resolveImage: 'always', source: adaptToLab(filled, image) },
    context,
  )
  const serviceCount = plan.items.filter(({ kind }) => kind === 'service').length
  const deploy = await lab.run({ kind: 'stack.deploy', stack: STACK, plan: plan.id })
  try {
    const deadline = Date.now() + timeoutMs
    let outcome: TrialResult['outcome'] = 'notHealthy'
    let problem = ''
    let steady = { tasks: '', since: 0 }
    for (; Date.now() < deadline; await sleep(1000)) {
      const tasks = findHealthyTasks(serviceCount)
      if (tasks !== steady.tasks) steady = { tasks, since: Date.now() }
      outcome = 'notHealthy'
      if (tasks === '' || Date.now() - steady.since < stableMs) continue
      outcome = 'noResponse'
      const urls = (await app.handlers.templates.firstVisit(target, context))?.urls ?? []
      const failures = (await Promise.all(urls.map(checkUrl))).filter((each) => each !== null)
      if (urls.length === 0 && entry.firstVisit.access !== 'none') failures.push('It shows no address.')
      if (failures.length === 0) return { outcome: 'works', report: '' }
      problem = failures.join('\n')
    }
    return { outcome, report: [problem, formatOperation(await lab.get(deploy)), describeTasks()].join('\n') }
  } finally {
    if ((await lab.get(deploy)).state === 'running') await lab.stop(deploy)
    await cleanUp()
  }
}

const composeFile = z.looseObject({
  services: z.record(
    z.string(),
    z.looseObject({
      image: z.string(),
      command: z.union([z.string(), z.array(z.string())]).optional(),
      ports: z.array(z.union([z.string(), z.looseObject({})])).optional(),
      deploy: z.looseObject({ replicas: z.number().optional() }).default({}),
    }),
  ),
})

/**
 * Switches the services to DNS round robin and host ports. Virtual IPs and the routing mesh need IPVS, which
 * the test swarm's kernel may lack.
 */
function adaptToLab(source: StackSource, image: string | undefined): StackSource {
  const files = source.files.map((file) => {
    if (!source.compose.includes(file.path)) return file
    // Parse as YAML 1.1, as Docker does, so that a mode of 0755 is octal.
    const compose = composeFile.parse(parse(file.text, { version: '1.1' }))
    for (const service of Object.values(compose.services)) {
      service.image = image ?? service.image
      service.deploy['endpoint_mode'] = 'dnsrr'
      // The test domain does not exist, so keep Traefik from requesting a certificate from Let's Encrypt.
      if (Array.isArray(service.command) && service.command.some((arg) => arg.includes('.acme.')))
        service.command.push('--certificatesResolvers.letsencrypt.acme.caServer=https://127.0.0.1:9/')
      if (service.ports === undefined) continue
      service.ports = service.ports.map((port) => {
        if (typeof port !== 'string') return port
        const [published, target, protocol = 'tcp'] = port.split(/[:/]/)
        const number = Number(published)
        return {
          published: Number.isNaN(number) ? published : number,
          target: Number(target),
          protocol,
          mode: 'host',
        }
      })
      // Only one task per node can bind a host port.
      if (service.deploy.replicas !== undefined) service.deploy.replicas = 1
    }
    return { ...file, text: stringify(compose, { aliasDuplicateObjects: false }) }
  })
  return { ...source, files }
}

/**
 * Returns the task IDs if all tasks of every service are running, or an empty string otherwise. Swarm reports a
 * task as running only once it is healthy.
 */
function findHealthyTasks(serviceCount: number): string {
  const replicas = tryOn(1, 'docker', 'stack', 'services', STACK, '--format', '{{.Replicas}}').split('\n')
  if (replicas.filter((each) => /^([1-9]\d*)\/\1\b/.test(each)).length !== serviceCount) return ''
  const ids = tryOn(1, 'docker', 'stack', 'ps', STACK, '--quiet', '--filter', 'desired-state=running')
  return ids.split('\n').toSorted().join()
}

/**
 * Sends a request for the URL to node1. Returns null if the response is a page, a redirect or a login prompt.
 * Otherwise, returns an error message.
 */
function checkUrl(url: string): Promise<string | null> {
  const { protocol, host, port, pathname } = new URL(url)
  const options = {
    host: addressOfNode(1),
    port: port || undefined,
    path: pathname,
    headers: { host },
    rejectUnauthorized: false,
    agent: false,
    signal: AbortSignal.timeout(10_000),
  }
  return new Promise((resolve) => {
    const request = protocol === 'https:' ? httpsRequest : httpRequest
    request(options, (response) => {
      const status = response.statusCode ?? 0
      response.destroy()
      resolve(status < 400 || status === 401 ? null : `${url} responded with ${status}.`)
    })
      .on('error', (error) => resolve(`${url}: ${error.message}`))
      .end()
  })
}

function describeTasks(): string {
  const logs = `for id in $(docker ps -aq --filter ${STACK_FILTER}); do docker inspect -f '{{.Name}} {{json .State.Health}}' $id; docker logs --tail 30 $id 2>&1; done`
  return tryOn(1, 'docker', 'stack', 'ps', '--no-trunc', STACK) + tryOn(1, 'sh', '-c', logs)
}

/** Also removes the volumes, because the next template uses the same names. */
async function cleanUp(): Promise<void> {
  await removeStack(STACK)
  await eventually(() => expect(dockerOn(1, 'ps', '-aq', '--filter', STACK_FILTER)).toBe(''), 120_000)
  const volumes = dockerOn(1, 'volume', 'ls', '-q', '--filter', STACK_FILTER)
  if (volumes !== '') dockerOn(1, 'volume', 'rm', ...volumes.split('\n'))
}
