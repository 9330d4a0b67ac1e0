// Finds the settings of a running PostgreSQL server that a dump does not contain.
import type { Service } from '../../../../shared/model/swarm/service.ts'
import type { Consequence } from '../../../../shared/state/operation.ts'
import { consequence, formatList } from '../../../core/actions/previewText.ts'
import { execInContainer } from '../../../core/docker/containerExec.ts'
import { inspectServer } from './databaseContainer.ts'
import { readRunningDatabase } from './readServerConfig.ts'

/** The rules that initdb and the official image write. */
const DEFAULT_RULE =
  /^(?:local (?:all|replication) all|host (?:all|replication) all (?:127\.0\.0\.1\/32|::1\/128)|host all all all) (?:trust|peer|ident|password|md5|scram-sha-256)$/

/** Warns only about edits that it finds. It names no values, because they can be secret. */
export async function warnAboutLostSettings(
  service: Service | undefined,
  context: Parameters<typeof readRunningDatabase>[1],
): Promise<Consequence[]> {
  if (service?.database?.kind !== 'postgres') return []
  const edits = await readRunningDatabase(service, context, async (engine, database, signal) => {
    const { folder } = await inspectServer(engine, database, signal)
    const read = async (file: string) =>
      (
        await execInContainer(engine, database.container, ['cat', `${folder}/${file}`], { signal })
      ).stdout.toString()
    return listEdits(await read('postgresql.auto.conf'), await read('pg_hba.conf'))
  })
  if (!edits?.length) return []
  return [
    consequence(
      'warn',
      `${service.name} will lose ${formatList(edits)}, which a dump does not contain.`,
      'Apply them again afterward. The previous data keeps postgresql.auto.conf and pg_hba.conf.',
    ),
  ]
}

export function listEdits(autoConf: string, hbaConf: string): string[] {
  const names = autoConf.match(/^[\w.]+(?= *=)/gm) ?? []
  const hasOwnRules = hbaConf
    .split('\n')
    .map((line) => line.replace(/#.*/, '').trim().replaceAll(/\s+/g, ' '))
    .some((rule) => rule !== '' && !DEFAULT_RULE.test(rule))
  return [
    ...(names.length > 0 ? [`its ALTER SYSTEM settings (${formatList(names, 5)})`] : []),
    ...(hasOwnRules ? ['its own rules in pg_hba.conf'] : []),
  ]
}
