// Holds the swarm's spec, join tokens, unlock key and root CA. Also records whether this engine has left the
// swarm.
import { z } from 'zod'
import { getCertificateAuthority, type TlsInfo } from '../seed/certificateAuthorities.ts'
import { digestOf } from '../random.ts'

export const swarmSpec = z.looseObject({
  CAConfig: z
    .looseObject({
      NodeCertExpiry: z.number().optional(),
      ExternalCAs: z
        .array(
          z.looseObject({
            Protocol: z.string().default(''),
            URL: z.string().default(''),
            CACert: z.string().default(''),
          }),
        )
        .nullish(),
      ForceRotate: z.number().optional(),
    })
    .nullish(),
  EncryptionConfig: z.looseObject({ AutoLockManagers: z.boolean().optional() }).nullish(),
})
export type SwarmSpec = z.infer<typeof swarmSpec>

export interface DemoSwarm {
  readonly id: string
  version: number
  readonly createdAt: string
  updatedAt: string
  spec: SwarmSpec
  /** During a CA rotation, the issuer is already the new CA while the trust root is still the old CA. */
  tls: TlsInfo
  rotating: boolean
  /** How many times each join token, the unlock key and the root CA have been rotated. */
  readonly rounds: { worker: number; manager: number; unlockKey: number; root: number }
  /** Whether this engine has left the swarm. */
  left: boolean
}

const startingSpec = (): SwarmSpec => ({
  Name: 'default',
  Labels: { 'swarmdeck.demo': 'true' },
  Orchestration: { TaskHistoryRetentionLimit: 5 },
  Raft: {
    SnapshotInterval: 10000,
    KeepOldSnapshots: 0,
    LogEntriesForSlowFollowers: 500,
    ElectionTick: 10,
    HeartbeatTick: 1,
  },
  Dispatcher: { HeartbeatPeriod: 5e9 },
  CAConfig: { NodeCertExpiry: 7776e12 },
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
})

export function newSwarm(id: string, createdAt: string, version: number): DemoSwarm {
  return {
    id,
    version,
    createdAt,
    updatedAt: createdAt,
    spec: startingSpec(),
    tls: getCertificateAuthority(0),
    rotating: false,
    rounds: { worker: 0, manager: 0, unlockKey: 0, root: 0 },
    left: false,
  }
}

/** Both join tokens contain a digest of the root CA, so rotating the CA changes them. */
export function joinTokens({ id, rounds, tls }: DemoSwarm): { Worker: string; Manager: string } {
  const root = base36(tls.TrustRoot, 50)
  const token = (role: 'worker' | 'manager'): string =>
    `SWMTKN-1-${root}-demo${role}${base36(`${id} ${role} ${rounds[role]}`, 21 - role.length)}`
  return { Worker: token('worker'), Manager: token('manager') }
}

/** Empty if autolock is off. */
export function unlockKeyOf({ id, spec, rounds }: DemoSwarm): string {
  if (spec.EncryptionConfig?.AutoLockManagers !== true) return ''
  const bytes = Buffer.from(digestOf(`${id} ${rounds.unlockKey}`).slice('sha256:'.length), 'hex')
  return `SWMKEY-1-${bytes.toString('base64').replace(/=+$/, '')}`
}

const base36 = (text: string, length: number): string =>
  BigInt(`0x${digestOf(text).slice('sha256:'.length)}`)
    .toString(36)
    .padStart(50, '0')
    .slice(-length)
