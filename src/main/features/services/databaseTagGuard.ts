// Stops automatic node drains and backups from restarting a database whose image has a floating tag, such as
// `latest`. The restart could pull a new major version that cannot read the existing data.
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readService } from '../../core/state/read/rawService.ts'
import { normalizeService } from '../../core/state/records/serviceRecord.ts'
import { checkFloatingDatabase } from './databaseVersionGuard.ts'

/**
 * Throws AppError `input.invalid` if any of the services is a database with a floating tag.
 * @param alternative advice on what to do instead, which is appended to the error's hint
 */
export async function assertNoFloatingDatabaseTags(
  engine: Engine,
  serviceIds: readonly string[],
  alternative: string,
  signal: AbortSignal,
): Promise<void> {
  for (const id of new Set(serviceIds)) {
    const raw = await readService(engine, id, signal).catch((error: unknown) => {
      // Ignore a service that was just removed but whose tasks are still listed.
      if (error instanceof AppError && error.code === 'engine.notFound') return null
      throw error
    })
    const error = raw && checkFloatingDatabase(raw.Spec, normalizeService(raw))
    if (error !== null)
      throw new AppError(error.code, error.message, {
        hint: `${error.hint} ${alternative}`,
        details: { ...error.details },
      })
  }
}
