// Builds inspection results from sample script output and a fake Docker response.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { AppError, type ErrorCode } from '../../shared/errors.ts'
import type { EngineAnswer } from '../../main/features/setup/probe/machine/engineAnswer.ts'
import { withEngine } from '../../main/features/setup/probe/machine/engineAnswer.ts'
import { parseMachine } from '../../main/features/setup/probe/machine/parseMachine.ts'
import type { Seen } from '../../main/features/setup/probe/findings/finding.ts'

export type FixtureName =
  | 'debian12Manager'
  | 'debian12Bare'
  | 'debian12WithoutRoot'
  | 'debianSid'
  | 'ubuntu2404'
  | 'alpine320'
  | 'rocky9'
  | 'leap156'

export const failing = (code: ErrorCode): EngineAnswer => ({
  kind: 'fails',
  error: new AppError(code, `It says ${code}.`),
})

export interface EngineWords {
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

export const answering = (words: EngineWords = {}): EngineAnswer => ({
  kind: 'answers',
  info: {
    ID: words.id ?? 'engine-1',
    Driver: 'overlay2',
    OperatingSystem: 'Linux',
    LiveRestoreEnabled: words.liveRestore ?? false,
    FirewallBackend: { Driver: words.firewallBackend ?? 'iptables' },
    SecurityOptions: [...(words.security ?? [])],
    Swarm: {
      NodeID: '',
      LocalNodeState: 'inactive',
      ControlAvailable: false,
      Error: '',
      Cluster: null,
      ...words.swarm,
    },
  },
  version: {
    Version: words.version ?? '29.1.3',
    ApiVersion: '1.52',
    Components: (words.components ?? ['Engine']).map((Name) => ({ Name })),
  },
})

/** @param engine defaults to a server without Docker */
export function seenOn(name: FixtureName, engine: EngineAnswer = failing('docker.notFound')): Seen {
  const file = join(import.meta.dirname, '../data/machines', `${name}.txt`)
  const reading = withEngine(parseMachine(readFileSync(file, 'utf8')), engine)
  const facts = { ...reading.facts, clockOffsetMs: 2 }
  return { machineId: 'm1', address: `${facts.login}@10.0.0.1`, reading: { ...reading, facts }, engine }
}
