// After a user deploys an older commit, auto-deploy skips the latest commit. Otherwise it would immediately
// replace the version that the user chose.
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { Consequence } from '#shared/state/operation.ts'
import { consequence } from '#core/actions/previewText.ts'
import type { RawSpec } from '#core/state/read/rawService.ts'
import { labelsOf, withRecord } from '../appSpec.ts'
import type { AppTools } from '../appTools.ts'

/** Returns the last known head of the app's branch, or undefined if it is unknown or equals `commit`. */
export function findCommitToSkip(
  { appStore, connection }: Pick<AppTools, 'appStore' | 'connection'>,
  app: string,
  commit: string,
): string | undefined {
  const newest = appStore.commits(connection.id).find((each) => each.app === app)?.newest
  return newest?.startsWith(commit.slice(0, 12)) === false ? newest : undefined
}

export function withSkipped(spec: RawSpec, skipped: string | undefined): RawSpec {
  const record = readAppRecord(labelsOf(spec))
  return record === null ? spec : withRecord(spec, { ...record, skipped })
}

export const describeSkippedCommit = (autoDeploy: boolean, skipped: string | undefined): Consequence[] =>
  autoDeploy && skipped !== undefined
    ? [
        consequence(
          'ok',
          'Auto-deploy will wait for the next new commit.',
          `The latest commit (${skipped.slice(0, 7)}) will be skipped.`,
        ),
      ]
    : []
