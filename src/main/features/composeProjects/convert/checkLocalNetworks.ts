// Finds the node's networks that a project needs and that a stack could not join.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { PlanFinding } from '#shared/model/swarm/stack.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { COMPOSE_PROJECT_LABEL } from '#shared/util/dockerLabels.ts'
import { getPath, textOf } from '#shared/util/json.ts'
import { formatList } from '#core/actions/previewText.ts'
import { listRawNetworks } from '#core/docker/api/networks.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listNodeContainers } from '../../storage/index.ts'
import { findTrustVariables } from './checkTrustedProxies.ts'
import { finding, refuseProject } from './finding.ts'
import { readDetails, type InspectedProject } from './inspectProject.ts'

export async function checkLocalNetworks(
  { name }: InspectedProject,
  { engine, node, pool, signal }: { engine: Engine; node: SwarmNode; pool: string; signal: AbortSignal },
): Promise<PlanFinding[]> {
  const [containers, networks] = await Promise.all([
    listNodeContainers(engine, signal),
    listRawNetworks(engine, signal, { filters: { scope: ['local'], type: ['custom'] } }),
  ])
  const findings: PlanFinding[] = []
  for (const raw of networks) {
    const network = textOf(getPath(raw, 'Name'))
    const driver = textOf(getPath(raw, 'Driver'))
    const owner = textOf(getPath(raw, 'Labels', COMPOSE_PROJECT_LABEL))
    const users = containers.filter((each) => each.networks.includes(network))
    const others = users.filter(({ project }) => project !== name).map((each) => each.name)
    if (others.length === users.length) continue
    const attachments = await Promise.all(
      users.map(async (each) => {
        const details = await readDetails(engine, each.id, signal)
        const trust = findTrustVariables(details, { pool, fixedSubnets: [] })
        return {
          ...each,
          ...details.networks[network],
          trust: trust.map((variable) => `${variable} of ${each.name}`),
        }
      }),
    )
    // Only on a local network does IPAMConfig mean that the user chose the address.
    const fixed = attachments.find(({ IPAMConfig }) => IPAMConfig?.IPv4Address || IPAMConfig?.IPv6Address)
    if (driver !== 'bridge' || fixed !== undefined) {
      findings.push({
        ...refuseProject(fixed?.name ?? name, [`its IP address on the ${driver} network ${network}`]),
        item: network,
      })
      continue
    }
    if (others.length === 0 && owner === name) continue

    // The commands keep the containers, because `docker compose down` would detach their anonymous volumes.
    const running = users.filter((each) => each.running).map((each) => each.name)
    const forRunning = (verb: string) => (running.length > 0 ? [[verb, ...running]] : [])
    const disconnect = users.map((each) => ['network', 'disconnect', network, each.name])
    const create = [
      'network',
      'create',
      '-d',
      'overlay',
      '--attachable',
      ...(getPath(raw, 'Internal') === true ? ['--internal'] : []),
      network,
    ]
    const connect = attachments.map((each) => {
      const flags = (each.Aliases ?? [])
        .filter((alias) => alias !== each.name)
        .map((alias) => `--alias=${alias}`)
      return ['network', 'connect', ...flags, network, each.name]
    })
    const message = `A stack cannot join the bridge network ${network}${others.length > 0 ? `, which ${name} shares with ${formatList(others)}` : ''}.`
    const trust = attachments.flatMap((each) => each.trust)
    const hint = [
      `Recreate ${network} as an overlay network, which restarts its containers.`,
      `On ${node.hostname}, run ${formatCommands([...forRunning('stop'), ...disconnect, ['network', 'rm', network]])}.`,
      `On a manager, run ${formatCommands([create])}.`,
      `On ${node.hostname}, run ${formatCommands([...connect, ...forRunning('start')])}.`,
      ...(owner === ''
        ? []
        : [
            `In the Compose file of ${owner}, declare the network as “{ external: true, name: ${network} }”.`,
          ]),
      ...(trust.length > 0
        ? [`A proxy will then connect from ${pool}, so add that range to ${formatList(trust, 20)}.`]
        : []),
      `Then convert ${name} again.`,
    ]
    findings.push({ ...finding('error', 'plan.projectNetwork', message, hint.join(' ')), item: network })
  }
  return findings
}

const formatCommands = (commands: readonly string[][]): string =>
  `“${commands.map((args) => shellLine(['docker', ...args])).join(' && ')}”`
