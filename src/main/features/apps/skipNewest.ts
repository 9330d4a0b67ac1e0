// Whoever runs another commit than the newest means it: auto-deploy leaves the newest one alone and waits for the next.
import { recordIn } from '../../../shared/apps/appRecord.ts'
import type { Consequence } from '../../../shared/model/operation.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { RawSpec } from '../../core/state/read/rawService.ts'
import { labelsOf, withRecord } from './appSpec.ts'
import type { AppTools } from './tools.ts'

/** The newest commit of the app's branch as it was last read; undefined where that is `commit` itself, or not known. */
export function newestBeside(
  { appBook, connection }: Pick<AppTools, 'appBook' | 'connection'>,
  app: string,
  commit: string,
): string | undefined {
  const newest = appBook.commits(connection.id).find((each) => each.app === app)?.newest
  return newest?.startsWith(commit.slice(0, 12)) === false ? newest : undefined
}

export function withSkipped(spec: RawSpec, skipped: string | undefined): RawSpec {
  const record = recordIn(labelsOf(spec))
  return record === null ? spec : withRecord(spec, { ...record, skipped })
}

/** @param autoDeploy whether it is on */
export const autoDeployWaits = (autoDeploy: boolean, skipped: string | undefined): Consequence[] =>
  autoDeploy && skipped !== undefined
    ? [
        consequence(
          'ok',
          'Auto-deploy waits for the next new commit.',
          `It skips ${skipped.slice(0, 7)}, the newest one.`,
        ),
      ]
    : []
