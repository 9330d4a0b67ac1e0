// Warns about a file that defines services but is not used. A file is used if it is one of the stack's merged
// Compose files, or if another file refers to it.
import { Button } from '@mantine/core'
import { useState } from 'react'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { isYaml, withMerged } from '../../codeEditor/sourceEdits.ts'
import classes from './Editor.module.css'

interface UnusedFileNoticeProps {
  readonly source: StackSource
  /** The files of the last deploy. The warning is shown only for files that were added since then. */
  readonly deployed: StackSource | undefined
  readonly onChange: (source: StackSource, open: string) => void
}

export function UnusedFileNotice({ source, deployed, onChange }: UnusedFileNoticeProps) {
  const [dismissed, setDismissed] = useState<readonly string[]>([])
  const skipped = new Set([
    ...source.compose,
    ...dismissed,
    ...(deployed?.files ?? []).map(({ path }) => path),
  ])
  const yamlFiles = source.files.filter(({ path }) => isYaml(path))
  // A file counts as used if another file mentions it, for example in `include`, `extends` or a config.
  const unused = yamlFiles.find(
    ({ path, text }) =>
      !skipped.has(path) &&
      /^services:/m.test(text) &&
      !yamlFiles.some((other) => other.path !== path && other.text.includes(path)),
  )?.path
  if (unused === undefined) return null
  return (
    <div className={classes.banner} role="status">
      <span>{unused} defines services but will not be deployed.</span>
      <Button size="xs" variant="default" onClick={() => onChange(withMerged(source, unused, true), unused)}>
        Merge as compose file
      </Button>
      <Button size="xs" variant="subtle" onClick={() => setDismissed([...dismissed, unused])}>
        Dismiss
      </Button>
    </div>
  )
}
