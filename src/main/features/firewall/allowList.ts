// Reads and changes the list of addresses that may reach a node's swarm ports.
import { z } from 'zod'
import { allowedAddress } from '#shared/actions/firewall.ts'
import { AppError } from '#shared/errors.ts'
import { getNodeAddress, type SwarmNode } from '#shared/model/swarm/node.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { formatList } from '#core/actions/previewText.ts'
import type { Host } from '#core/hosts/host.ts'
import { forEachConcurrent } from '#core/jobs/forEachConcurrent.ts'
import { allowListPath, extraMarker, getShellLines, type ScriptCommand } from './portRestrictionScript.ts'

export type GetNodeHost = (nodeId: string, signal: AbortSignal) => Promise<Host>

const NODE_TIMEOUT_MS = 30_000
/** ufw and firewalld change rules slowly, and a large swarm has hundreds. */
export const RULES_TIMEOUT_MS = 5 * 60_000
const MAX_CONCURRENT_NODES = 16

const isAddress = (text: string): boolean => allowedAddress.safeParse(text).success
export const parseLine = (line: string): string[] => line.split(',').filter(isAddress)
export const formatLine = (addresses: readonly string[]): string =>
  [...new Set(addresses)].filter(isAddress).join(',')
export const formatExtraLine = (address: string): string => `${extraMarker},${address}`
export const isExtraLine = (line: string): boolean => line.startsWith(`${extraMarker},`)
export const containsAnyAddress = (line: string, addresses: readonly string[]): boolean =>
  line.split(',').some((each) => addresses.includes(each))

/**
 * Returns the addresses that Docker reports for a node. A manager can have two: the address that it connects
 * from, and the address that it advertises.
 */
export const getKnownAddresses = (node: Pick<SwarmNode, 'address' | 'manager'>): string[] =>
  [getNodeAddress(node), getNodeAddress({ ...node, address: '' })].filter(
    (address) => isAddress(address) && address !== '127.0.0.1',
  )

export const parseAllowList = (text: string): string[] | null =>
  /^\d+\n/.test(text) ? text.trim().split('\n').slice(1) : null

/** Returns null if the node's ports are not restricted. Needs no root access. */
export async function readAllowList(host: Host, signal: AbortSignal): Promise<string[] | null> {
  if (host.simulated !== undefined)
    return z.object({ lines: z.array(z.string()).nullable() }).parse(await host.simulated('firewall', signal))
      .lines
  const shell = await host.shell(signal)
  return parseAllowList(
    await shell.runOrThrow(`[ ! -e ${allowListPath} ] || cat ${allowListPath}`, { signal }),
  )
}

export async function runFirewallScript(
  host: Host,
  command: ScriptCommand,
  signal: AbortSignal,
): Promise<void> {
  if (host.simulated !== undefined) {
    await host.simulated(`firewall?command=${encodeURIComponent(command.join(' '))}`, signal)
    return
  }
  const shell = await host.shell(signal)
  await shell.runOrThrow(['set -e', ...getShellLines(command)].join('\n'), { signal, asRoot: true })
}

export interface NodeFailure {
  readonly id: string
  readonly hostname: string
  readonly reason: string
}

/** Runs `work` on each node with a timeout. Errors are collected and returned instead of thrown. */
export async function runOnNodes<N extends Pick<SwarmNode, 'id' | 'hostname'>>(
  nodes: readonly N[],
  getHost: GetNodeHost,
  work: (host: Host, signal: AbortSignal, node: N) => Promise<void>,
  signal = new AbortController().signal,
  timeoutMs = NODE_TIMEOUT_MS,
): Promise<NodeFailure[]> {
  const failures: NodeFailure[] = []
  await forEachConcurrent(nodes, MAX_CONCURRENT_NODES, async (node) => {
    const deadline = withTimeout(signal, timeoutMs)
    try {
      const host = await getHost(node.id, withTimeout(deadline, NODE_TIMEOUT_MS))
      await work(host, deadline, node)
    } catch (error) {
      failures.push({ id: node.id, hostname: node.hostname, reason: errorMessage(error) })
    }
  })
  signal.throwIfAborted()
  return failures
}

/**
 * Separates the nodes whose firewall Swarmdeck can change from the others.
 * @throws AppError `host.rootNeeded` if it can change none of them
 */
export async function findChangeableNodes(
  nodes: readonly SwarmNode[],
  getHost: GetNodeHost,
  signal: AbortSignal,
): Promise<{ readonly targets: readonly SwarmNode[]; readonly skipped: readonly NodeFailure[] }> {
  const skipped = await runOnNodes(
    nodes.filter(({ state }) => state === 'ready'),
    getHost,
    async (host, deadline) => {
      if (host.simulated === undefined)
        await (await host.shell(deadline)).runOrThrow('true', { signal: deadline, asRoot: true })
    },
    signal,
  )
  for (const { id, hostname, state } of nodes)
    if (state !== 'ready') skipped.push({ id, hostname, reason: 'The node is down.' })
  const skippedIds = new Set(skipped.map(({ id }) => id))
  const targets = nodes.filter(({ id }) => !skippedIds.has(id))
  if (targets.length === 0)
    throw new AppError(
      'host.rootNeeded',
      `Swarmdeck cannot change the firewall on ${describeFailures(skipped)}.`,
    )
  return { targets, skipped }
}

/** Lists the hostnames of the failed nodes, followed by the first node's error message in parentheses. */
export const describeFailures = (failures: readonly NodeFailure[]): string =>
  `${formatList(failures.map(({ hostname }) => hostname))} (${failures[0]?.reason.replace(/\.$/, '') ?? ''})`
