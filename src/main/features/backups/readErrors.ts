// Explains why a backup could not read a volume's files.
import { AppError } from '#shared/errors.ts'
import { formatList } from '#core/actions/previewText.ts'
import { describeFileFailure, isDenied } from '../storage/index.ts'

const MAX_NAMED_FILES = 5

export const fileChangedError = (volume: string): AppError =>
  new AppError(
    'engine.conflict',
    `Files in ${volume} changed while they were being read, or are unreadable.`,
    {
      hint: 'During the backup, pause or stop the services that use this volume. If that does not help, Docker’s log on the node names the files.',
      details: { hasFileChanged: true },
    },
  )

/**
 * The file names are in the hint, because alerts send the message to other systems.
 * @param location for example, `in data on node1`
 * @param lines the error messages of find, stat, tar or restic about the folder `volume`
 */
export function unreadableError(location: string, lines: readonly string[]): AppError {
  const output = lines.join('\n')
  const names = new Set(
    lines.flatMap((line) => {
      const match = /[ '/]volume(?:\/(.*?))?(?:\/\.)?'?: /.exec(line)
      return match === null ? [] : match[1] && match[1] !== '.' ? match[1] : 'the top folder'
    }),
  )
  const hasFileChanged = /no such file or directory|stale/i.test(output)
  const advice = isDenied({ output })
    ? 'Let one user read all files. For NFS, you can export the share with no_root_squash and without all_squash instead.'
    : hasFileChanged
      ? 'If the files change often, pause their services during the backup.'
      : 'Check the disk or the file server.'
  return new AppError(
    'engine.conflict',
    `Some files could not be read ${location}: ${describeFileFailure({ status: 1, output })}.`,
    {
      hint: names.size === 0 ? advice : `Affected: ${formatList([...names], MAX_NAMED_FILES)}. ${advice}`,
      details: { hasFileChanged },
    },
  )
}
