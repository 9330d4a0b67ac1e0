import { Select } from '@mantine/core'
import type { RebuildProposal } from '#shared/contract/rebuild.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { formatExact } from '#ui/format.ts'

interface BackupChoicesProps {
  readonly choices: NonNullable<RebuildProposal['backups']>
  /** Backup paths by `key`. */
  readonly values: Readonly<Record<string, string>>
  readonly onChange: (key: string, path: string) => void
}

export function BackupChoices({ choices, values, onChange }: BackupChoicesProps) {
  return choices.map(({ key, name, options }) => (
    <Select
      key={key}
      label={`Backup of ${name}`}
      data={options.map(({ path, empty, bytes, node, createdAt }) => ({
        value: path,
        label: `${empty ? 'Empty' : formatPreciseBytes(bytes)} · ${node} · ${formatExact(createdAt)}`,
      }))}
      value={values[key] ?? null}
      onChange={(path) => path !== null && onChange(key, path)}
    />
  ))
}
