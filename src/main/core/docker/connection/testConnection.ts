import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { ConnectionTest, Endpoint } from '#shared/model/connection.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { Attempt, TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import type { EndpointSecrets } from '../../store/endpointSecrets.ts'
import { openEngineTransport } from '../transport/openEngineTransport.ts'
import { toAppError } from '../toAppError.ts'
import { getSshPool } from '../../ssh/sshPool.ts'

const infoSchema = z.object({
  Name: z.string().catch(''),
  Swarm: z
    .object({
      LocalNodeState: z.string().catch('inactive'),
      ControlAvailable: z.boolean().catch(false),
      Cluster: z.object({ ID: z.string() }).nullish().catch(null),
    })
    .nullish()
    .catch(null),
})

/**
 * Connects, reads `GET /info` and disconnects without changing anything. The test also succeeds
 * for a worker, a locked manager or an engine outside a swarm. The `swarm` field reports that state.
 * @throws AppError the same errors as `openEngineTransport`. The test cannot prompt the user, so it throws
 * `ssh.secretNeeded` if the server sends a keyboard-interactive prompt.
 */
export async function testConnection(
  endpoint: Endpoint,
  secrets: EndpointSecrets,
  deps: TransportDeps,
  signal: AbortSignal,
  onStep: Attempt['onStep'] = () => {},
): Promise<ConnectionTest> {
  getSshPool(deps).retryNow(endpoint)
  const link = await openEngineTransport(endpoint, secrets, deps, {
    signal,
    onStep,
    ask: null,
    isTest: true,
  })
  const deadline = withTimeout(signal, 5000)
  // dockerode's info() takes no signal, so abort it by closing the connection.
  const abort = (): void => link.close(true)
  deadline.addEventListener('abort', abort, { once: true })
  try {
    const { docker, engineVersion, apiVersion } = link.engine
    const response: unknown = await docker.info()
    const info = infoSchema.safeParse(response)
    if (!info.success) throw new AppError('docker.notAnEngine', 'Docker returned invalid system information.')
    await link.ping(deadline) // The first ping is not timed, because it also opens the socket.
    const latencyMs = Math.round((await link.ping(deadline)) * 10) / 10
    return {
      via: link.via,
      latencyMs,
      engineVersion,
      apiVersion,
      nodeName: info.data.Name,
      swarm: getSwarmRole(info.data.Swarm),
      swarmId: info.data.Swarm?.Cluster?.ID ?? null,
    }
  } catch (error) {
    throw toAppError(deadline.aborted ? deadline.reason : error, 'Reading Docker system information')
  } finally {
    deadline.removeEventListener('abort', abort)
    link.close()
  }
}

function getSwarmRole(swarm: z.infer<typeof infoSchema>['Swarm']): ConnectionTest['swarm'] {
  if (swarm?.LocalNodeState === 'locked') return 'locked'
  if (!swarm || swarm.LocalNodeState === 'inactive' || swarm.LocalNodeState === '') return 'none'
  return swarm.ControlAvailable ? 'manager' : 'worker'
}
