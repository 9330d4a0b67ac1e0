// Converts the GET /swarm response to `SwarmDetails` and masks the join tokens.
import { createHash, X509Certificate } from 'node:crypto'
import { z } from 'zod'
import type { SwarmDetails } from '#shared/model/swarm/swarm.ts'
import { settingsOf } from './settings/swarmSettings.ts'
import { flag, list, parseRecord, text, numberOrZero } from '#core/docker/fieldSchemas.ts'

const swarmRecord = z.object({
  ID: z.string().min(1),
  CreatedAt: text,
  UpdatedAt: text,
  Spec: z.looseObject({
    Raft: z.looseObject({ ElectionTick: numberOrZero, HeartbeatTick: numberOrZero }).nullish(),
    EncryptionConfig: z.looseObject({ AutoLockManagers: flag }).nullish(),
  }),
  TLSInfo: z.object({ TrustRoot: text }).nullish(),
  RootRotationInProgress: flag,
  DefaultAddrPool: list(z.string()),
  SubnetSize: numberOrZero,
  DataPathPort: numberOrZero,
  JoinTokens: z.object({ Worker: text, Manager: text }).nullish(),
})

/** `extra` holds values from other requests. Throws AppError `engine.failed` for an invalid response. */
export function normalizeSwarmDetails(
  raw: unknown,
  extra: Pick<SwarmDetails, 'joinAddress' | 'oldAddress' | 'unlockKeyKept'>,
): SwarmDetails {
  const swarm = parseRecord(swarmRecord, raw, 'the swarm')
  return {
    swarmId: swarm.ID,
    createdAt: swarm.CreatedAt,
    updatedAt: swarm.UpdatedAt,
    settings: settingsOf(swarm.Spec),
    electionTicks: swarm.Spec.Raft?.ElectionTick ?? 0,
    heartbeatTicks: swarm.Spec.Raft?.HeartbeatTick ?? 0,
    autolock: swarm.Spec.EncryptionConfig?.AutoLockManagers ?? false,
    defaultAddressPool: swarm.DefaultAddrPool,
    subnetSize: swarm.SubnetSize,
    dataPathPort: swarm.DataPathPort,
    maskedTokens: {
      worker: maskToken(swarm.JoinTokens?.Worker ?? ''),
      manager: maskToken(swarm.JoinTokens?.Manager ?? ''),
    },
    ca: { ...rootCertificate(swarm.TLSInfo?.TrustRoot ?? ''), rotating: swarm.RootRotationInProgress },
    ...extra,
  }
}

/** Returns a form such as `SWMTKN-1-3p9k…x7q2`, which is enough to tell tokens apart. The prefix is not secret. */
export function maskToken(token: string): string {
  const match = /^(SWMTKN-(?:1|2-[01])-[a-z0-9]{4})[a-z0-9]*-[a-z0-9]*([a-z0-9]{4})$/.exec(token)
  if (match === null) return token === '' ? '' : 'SWMTKN-…'
  return `${match[1]}…${match[2]}`
}

const firstCertificate = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/

/** TLSInfo.TrustRoot can contain several certificates during a rotation. The first is the signing certificate. */
export function rootCertificate(pem: string): Pick<SwarmDetails['ca'], 'validUntil' | 'fingerprint'> {
  try {
    const certificate = new X509Certificate(firstCertificate.exec(pem)?.[0] ?? '')
    return {
      validUntil: new Date(certificate.validTo).toISOString(),
      fingerprint: createHash('sha256').update(certificate.raw).digest('hex'),
    }
  } catch {
    return { validUntil: null, fingerprint: '' }
  }
}
