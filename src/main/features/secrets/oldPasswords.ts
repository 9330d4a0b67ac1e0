// Reports services that mount a password which their database no longer accepts. A label on the secret's versions
// records those passwords, because `docker stack deploy` replaces the labels of services.
import { z } from 'zod'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import type { HealthReason } from '#shared/state/cluster.ts'
import { parseJsonLabel } from '#shared/swarm/jsonLabel.ts'
import type { Engine } from '#core/docker/engine.ts'
import { orNull } from '#core/docker/notFound.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import { labelSecretOrConfig } from './labelSecretOrConfig.ts'
import { listVersions, PASSWORD_LABEL, type RotationPlan } from './rotationPlan.ts'

/** `current` is a name. `old` has IDs, because a secret may be created again with another value. */
const passwordRecord = z.object({ current: z.string(), old: z.array(z.string()) })

/** Removes the record if `old` is empty. A stack's own secret gets no label, because a deploy would remove it. */
export async function markOldPasswords(
  engine: Engine,
  plan: RotationPlan,
  old: readonly SwarmObject[],
  signal: AbortSignal,
): Promise<void> {
  const names = new Set([plan.to, ...listVersions(plan).map(({ name }) => name)])
  const record = JSON.stringify({ current: plan.to, old: old.map(({ id }) => id) })
  for (const { id, name, stack, labels: all } of await listObjects(engine, 'secret', signal)) {
    const { [PASSWORD_LABEL]: before, ...others } = all
    const after = old.length > 0 && stack === null ? record : undefined
    if (!names.has(name) || before === after) continue
    const labels = { ...others, ...(after && { [PASSWORD_LABEL]: after }) }
    await orNull(labelSecretOrConfig(engine, { kind: 'secret.labels', secret: id, labels }, signal))
  }
}

export function findOldPasswords(secrets: readonly SwarmObject[]): HealthReason[] {
  const records = secrets.flatMap(
    ({ labels }) => parseJsonLabel(passwordRecord, labels[PASSWORD_LABEL]) ?? [],
  )
  const findings = secrets.flatMap(({ id, name, users }) => {
    const current = records.find(({ old }) => old.includes(id))?.current
    if (current === undefined) return []
    const data = { from: 'version', name: current } as const
    return users.map(({ serviceId, service }): [string, HealthReason] => [
      serviceId,
      {
        kind: 'oldPassword',
        severity: 'critical',
        text: `${service} uses an old database password`,
        because: `it mounts ${name}, but the database has the password in ${current}`,
        evidence: null,
        remedy: `Switch to ${current}, and name that secret in the stack file.`,
        action: {
          label: `Switch to ${current}…`,
          action: { kind: 'secret.rotate', secret: name, data, keep: 50, changePassword: true },
        },
        link: { kind: 'service', id: serviceId, name: service },
      },
    ])
  })
  return [...new Map(findings).values()]
}
