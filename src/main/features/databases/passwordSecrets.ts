// Finds and labels the secrets with a database's password. A rotation replaces the first secret with a new version.
import {
  passwordSecretName,
  withRetainedLabel,
  type RetainedDatabase,
} from '#shared/databases/databaseStateLabels.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'
import type { Engine } from '#core/docker/engine.ts'
import { labelSecretOrConfig, readObject } from '../secrets/index.ts'

export function getMountedSecret(database: string, spec: ServiceSpec): string {
  const target = passwordSecretName(database)
  const mounted = spec.TaskTemplate?.ContainerSpec?.Secrets?.find(({ File }) => File?.Name === target)
  return mounted?.SecretName ?? target
}

/** Keeps the other labels, which link the secret's versions. */
export async function setRetainedLabel(
  engine: Engine,
  secret: string,
  retained: RetainedDatabase | null,
  signal: AbortSignal,
): Promise<void> {
  const { Spec } = await readObject(engine, 'secret', secret, signal)
  const labels = withRetainedLabel(Spec.Labels ?? {}, retained)
  await labelSecretOrConfig(engine, { kind: 'secret.labels', secret, labels }, signal)
}
