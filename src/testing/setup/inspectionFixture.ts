// Builds the result of a server check from recorded script output and a fake Docker response.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import type { EngineStatus } from '../../main/features/setup/probe/machine/engineStatus.ts'
import { withEngine } from '../../main/features/setup/probe/machine/engineStatus.ts'
import { parseInspectionOutput } from '../../main/features/setup/probe/machine/parseInspectionOutput.ts'
import type { Inspection } from '../../main/features/setup/probe/findings/finding.ts'

export type FixtureName =
  | 'debian12Manager'
  | 'debian12Bare'
  | 'debian12WithoutRoot'
  | 'debianSid'
  | 'ubuntu2404'
  | 'alpine320'
  | 'rocky9'
  | 'leap156'

export const failingEngine = (code: ErrorCode): EngineStatus => ({
  kind: 'fails',
  error: new AppError(code, `Failed with ${code}.`),
})

export interface EngineOptions {
  readonly version?: string
  readonly id?: string
  readonly liveRestore?: boolean
  readonly firewallBackend?: string
  readonly security?: readonly string[]
  readonly components?: readonly string[]
  readonly swarm?: Partial<{
    NodeID: string
    LocalNodeState: 'inactive' | 'pending' | 'active' | 'error' | 'locked'
    ControlAvailable: boolean
    Error: string
    Cluster: { ID: string } | null
  }>
}

export const respondingEngine = (options: EngineOptions = {}): EngineStatus => ({
  kind: 'answers',
  info: {
    ID: options.id ?? 'engine-1',
    Driver: 'overlay2',
    OperatingSystem: 'Linux',
    LiveRestoreEnabled: options.liveRestore ?? false,
    FirewallBackend: { Driver: options.firewallBackend ?? 'iptables' },
    SecurityOptions: [...(options.security ?? [])],
    Swarm: {
      NodeID: '',
      LocalNodeState: 'inactive',
      ControlAvailable: false,
      Error: '',
      Cluster: null,
      ...options.swarm,
    },
  },
  version: {
    Version: options.version ?? '29.1.3',
    ApiVersion: '1.52',
    Components: (options.components ?? ['Engine']).map((Name) => ({ Name })),
  },
})

/** @param engine defaults to a server without Docker */
export function loadInspection(
  name: FixtureName,
  engine: EngineStatus = failingEngine('docker.notFound'),
): Inspection {
  const file = join(import.meta.dirname, '../data/machines', `${name}.txt`)
  const reading = withEngine(parseInspectionOutput(readFileSync(file, 'utf8')), engine)
  const facts = { ...reading.facts, clockOffsetMs: 2 }
  return { machineId: 'm1', address: `${facts.login}@10.0.0.1`, reading: { ...reading, facts }, engine }
}
