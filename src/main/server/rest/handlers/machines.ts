// Adds servers to a swarm over SSH. A single REST request runs all steps of the setup wizard.
import { z } from 'zod'
import { contract } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Setup, SetupMachine } from '#shared/model/setup/setup.ts'
import { parseTarget } from '#shared/text/sshAddress.ts'
import { waitUntil } from '#core/jobs/waitUntil.ts'
import { operationQuery, operationResult, waitForOperation, waitFromQuery } from '../runActionAndWait.ts'
import { parseInput, resolveConnection, type RestRequest } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

const POLL_INTERVAL_MS = 500
const DEFAULT_WAIT_SECONDS = 600

const address = z
  .string()
  .transform(parseTarget)
  .superRefine((target, context) => {
    if (typeof target === 'string') context.addIssue({ code: 'custom', message: target })
  })
const body = z.object({
  /** SSH addresses, such as `root@10.0.0.4`. The user and port default to those of the cluster connection. */
  machines: z.array(address).min(1, 'Specify at least one server.').max(200),
  role: z.enum(['worker', 'manager']).default('worker'),
  /** If true, fixes problems on the servers, for example by installing Docker. `dryRun` lists these fixes. */
  repair: z.boolean().default(false),
  dryRun: z.boolean().default(false),
})

/** Resolves when every server has been checked. */
async function checkMachines({ client, signal }: RestRequest, id: string): Promise<Setup> {
  await client.setup.check({ id }, { signal })
  return waitUntil({
    read: () => client.setup.get({ id }, { signal }),
    isDone: ({ notReady }) => notReady?.details?.['isChecking'] !== true,
    intervalMs: POLL_INTERVAL_MS,
    signal,
  })
}

async function addMachines(request: RestRequest): Promise<unknown> {
  const { client, signal } = request
  const { machines, role, repair, dryRun } = parseInput(body, request.body)
  const wait = waitFromQuery(request, DEFAULT_WAIT_SECONDS)
  const { id, choices } = await client.setup.create(
    { connectionId: await resolveConnection(request) },
    { signal },
  )
  let isRunning = false
  try {
    const { shared } = choices
    const list = machines.flatMap((target, index): SetupMachine[] => {
      if (typeof target === 'string') return []
      const { host, user, port } = target
      const socket = '/var/run/docker.sock'
      const endpoint = {
        kind: 'ssh',
        ...shared,
        host,
        user: user ?? shared.user,
        port: port ?? shared.port,
        socket,
      } as const
      return [{ id: `m${index + 1}`, way: { kind: 'own', endpoint } }]
    })
    const plans = Object.fromEntries(list.map((machine) => [machine.id, { role, advertise: null }]))
    await client.setup.change({ id, choices: { machines: list, plans } }, { signal })
    let setup = await checkMachines(request, id)
    if (!repair) {
      const repairs = Object.fromEntries(setup.repairs.map((each) => [each.id, false]))
      setup = await client.setup.change({ id, choices: { repairs } }, { signal })
    }
    const { steps, repairs, notReady } = setup
    if (dryRun) return { steps, repairs, notReady }
    if (notReady !== null) throw AppError.fromData(notReady)
    const started = await client.setup.run({ id }, { signal })
    isRunning = true
    return await waitForOperation(request, started, wait)
  } finally {
    if (!isRunning) await client.setup.remove({ id }).catch(() => {})
  }
}

export const add: Handler = {
  query: operationQuery,
  body,
  result: z.union([
    operationResult,
    contract.setup.get.output.pick({ steps: true, repairs: true, notReady: true }),
  ]),
  run: async (request) => data(await addMachines(request)),
}
