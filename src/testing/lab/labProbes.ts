// Runs the setup wizard's server checks, and the fixes that they suggest, on real test servers.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FreshLab } from '../../../e2e/lab/freshLab.ts'
import type { MachineFinding, MachineCheck, ReachProbe, Remedy } from '#shared/model/setup/setup.ts'
import type { Host } from '#core/hosts/host.ts'
import { localDeps } from '../docker/hostFixture.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { createProbes } from '../../main/features/setup/probe/createProbes.ts'
import type { InspectionResult } from '../../main/features/setup/probe/probes.ts'
import type { ProbeServer } from '../../main/features/nodes/network/probeServers.ts'

const neverAborted = new AbortController().signal

type LabUser = 'root' | 'admin' | 'guest'

/** SSH connections stay open until the test calls `close`. */
export class LabProbes {
  readonly #lab: FreshLab
  readonly #user: LabUser
  readonly #folder = mkdtempSync(join(tmpdir(), 'swarmdeck-probe-'))
  readonly #hosts: Host[] = []
  readonly probes = createProbes({ now: Date.now })

  constructor(lab: FreshLab, user: LabUser = 'root') {
    this.#user = user
    this.#lab = lab
  }

  /**
   * @param user `root` and `admin` use the lab's key. `guest` is not in the docker group and has no sudo.
   * @param hostKeyNode the node whose host key is expected. Pass another node to simulate a changed key.
   */
  host(node: string, user = this.#user, hostKeyNode = node): Host {
    const endpoint = { ...this.#lab.ssh(node), user, hostKey: this.#lab.fingerprint(hostKeyNode) }
    const deps = localDeps(this.#folder)
    const host =
      user !== 'guest'
        ? openHost(deps)(endpoint, { hops: [null] })
        : openHost(deps)({ ...endpoint, auth: { kind: 'password' } }, { hops: ['guest'] })
    this.#hosts.push(host)
    return host
  }

  inspect(node: string, user = this.#user, hostKeyNode = node): Promise<InspectionResult> {
    const host = this.host(node, user, hostKeyNode)
    return this.probes.machine({ machineId: node, host, onStep: () => {} }, neverAborted)
  }

  async finding(node: string, about: MachineFinding['about'], user = this.#user): Promise<MachineFinding> {
    const { findings } = await this.inspect(node, user)
    const found = findings.find((each) => each.about === about)
    if (found) return found
    throw new Error(`${node} has no finding about ${about}: ${JSON.stringify(findings)}`)
  }

  async check(node: string): Promise<MachineCheck> {
    const { facts, findings } = await this.inspect(node)
    return { machineId: node, state: 'done', step: '', at: null, facts, findings: [...findings] }
  }

  /** Runs a suggested fix as root and returns its output. Stops at the first command that fails. */
  async run(remedy: Remedy | undefined): Promise<string> {
    if (remedy?.runnable !== true) throw new Error(`The fix is not runnable: ${JSON.stringify(remedy)}`)
    const shell = await this.host(remedy.machineId).shell(neverAborted)
    return shell.runOrThrow(['set -e', ...remedy.commands].join('\n'), { signal: neverAborted, asRoot: true })
  }

  async machine(node: string, overrides: Partial<ProbeServer> = {}): Promise<ProbeServer> {
    const host = this.host(node)
    const { facts } = await this.probes.machine({ machineId: node, host, onStep: () => {} }, neverAborted)
    if (facts === null) throw new Error(`${node} could not be read`)
    const address = this.#lab.address(node)
    return {
      id: node,
      name: node,
      host,
      facts,
      address,
      manager: node === 'node1',
      member: false,
      ...overrides,
    }
  }

  /** Tests the connectivity between the servers. Returns the final result for each source, target and port. */
  async testPorts(
    machines: readonly ProbeServer[],
    onProbe: (probe: ReachProbe) => void = () => {},
    signal = neverAborted,
  ): Promise<ReachProbe[]> {
    const last = new Map<string, ReachProbe>()
    const record = (probe: ReachProbe): void => {
      last.set(`${probe.from} ${probe.to} ${probe.port}`, probe)
      onProbe(probe)
    }
    await this.probes.testPorts(machines, { dataPathPort: 4789 }, record, signal)
    return [...last.values()]
  }

  async close(): Promise<void> {
    for (const host of this.#hosts.splice(0)) await host.close()
    rmSync(this.#folder, { recursive: true, force: true })
  }
}
