// A node whose allow list and iptables rules are kept in memory. It refuses commands that it does not know.
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '../docker/fakeHost.ts'
import { rawNode } from '../engine/swarmObjects.ts'
import { startFakeSwarm } from './nodeActionFixture.ts'

export const taggedRule = (peer: string): string =>
  `INPUT -s ${peer}/32 -p tcp -m tcp --dport 2377 -m comment --comment swarmdeck-node -j ACCEPT`
export const userRule = (peer: string): string => `INPUT -s ${peer}/32 -p tcp -m tcp --dport 2377 -j ACCEPT`

export interface FirewallState {
  /** The lines of the port restriction. Null if the ports are not restricted. */
  allowed: readonly string[] | null
  rules: readonly string[]
  policy: 'ACCEPT' | 'DROP'
  addresses: readonly string[]
  /** `ignoresChanges`: commands succeed without an effect. `unreadable`: the list of rules is cut off. */
  fault: 'unreachable' | 'noRoot' | 'ignoresChanges' | 'unreadable' | null
}

export function fakeFirewallNode(
  initial: Partial<FirewallState> = {},
  engine?: Parameters<typeof fakeHost>[0]['engine'],
) {
  const state: FirewallState = {
    allowed: null,
    rules: [],
    policy: 'ACCEPT',
    addresses: [],
    fault: null,
    ...initial,
  }

  function change(command: string): void {
    const [, verb, rest = ''] =
      /(?:firewall\.sh|^iptables(?: -w -t filter)?) (allow|revoke|remove|-D|-I INPUT 1) ?(.*)$/.exec(
        command,
      ) ?? []
    if (verb === undefined && !/^(set -e|true|for file in .*)$/.test(command))
      throw new Error(`Unexpected command: ${command}`)
    if (state.fault === 'ignoresChanges') return
    if (verb === 'allow') state.allowed &&= [...state.allowed, rest]
    if (verb === 'revoke') state.allowed &&= state.allowed.filter((line) => !rest.split(' ').includes(line))
    if (verb === 'remove') state.allowed = null
    if (verb === '-D') state.rules = state.rules.filter((rule) => rule !== rest)
    if (verb === '-I INPUT 1')
      state.rules = [rest.replace(/(.*) -s (\S+)/, 'INPUT -s $2/32 $1'), ...state.rules]
  }

  function respond(script: string, asRoot: boolean): string[] {
    if (state.fault === 'unreachable') throw new AppError('ssh.unreachable', 'No route.')
    if (state.fault === 'noRoot' && asRoot) throw new AppError('host.rootNeeded', 'No sudo.')
    if (script.includes('part end')) {
      const rules = state.rules.map((rule) => `[0:0] -A ${rule}`)
      const end = state.fault === 'unreadable' ? [] : ['=== end']
      return ['=== iptables', '*filter', `:INPUT ${state.policy} [0:0]`, ...rules, ...end]
    }
    if (script.includes('each addr'))
      return state.addresses.map((address) => `addr 2: eth0 inet ${address}/24 scope global eth0`)
    if (!asRoot) return state.allowed === null ? [] : ['4789', ...state.allowed]
    script.split('\n').forEach(change)
    return []
  }

  const run = (script: string, asRoot: boolean) => ({ stdout: `${respond(script, asRoot).join('\n')}\n` })
  return Object.assign(fakeHost({ run, ...(engine && { engine }) }), { state })
}

/** Starts a swarm of node1 (the manager, at 10.0.0.1), node2 and so on. */
export async function startFirewallSwarm(states: readonly (Partial<FirewallState> & { isDown?: true })[]) {
  const nodes = states.map(({ isDown }, index) => ({
    ...rawNode(`node${index + 1}`, index === 0 ? 'leader' : null),
    Status: { State: isDown ? 'down' : 'ready', Addr: `10.0.0.${index + 1}` },
  }))
  const hosts = states.map((state) => fakeFirewallNode(state))
  const nodeHost = async (id: string) =>
    hosts[nodes.findIndex(({ ID }) => ID === id)] ?? Promise.reject(new Error(`There is no node ${id}.`))
  return { swarm: await startFakeSwarm({ nodes }), states: hosts.map(({ state }) => state), nodeHost }
}
