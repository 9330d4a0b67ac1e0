// Lists the mounts that cannot be backed up, so the user knows that they are skipped.
import { Button } from '@mantine/core'
import { useState } from 'react'
import type { UnsupportedMount } from '#shared/storage/backup.ts'
import { formatPlural } from '#ui/format.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import notice from '../nodeConnections/UnreachableNodesNotice.module.css'
import classes from './Backups.module.css'

const KINDS: Readonly<Record<UnsupportedMount['kind'], string>> = {
  bind: 'templated host path',
  anonymous: 'anonymous volume',
  cluster: 'cluster volume',
}
const COLLAPSE_THRESHOLD = 2

export function UnsupportedMounts({ mounts }: { readonly mounts: readonly UnsupportedMount[] }) {
  const [isOpen, setOpen] = useState(false)
  if (mounts.length === 0) return null
  const isCollapsible = mounts.length > COLLAPSE_THRESHOLD
  return (
    <section className={notice.missing} aria-label="Mounts that cannot be backed up">
      <StatusGlyph status={mounts.every(({ excluded }) => excluded) ? 'idle' : 'warn'} size={14} />
      <div className={notice.missingWords}>
        <b>{formatPlural(mounts.length, 'mount')} cannot be backed up.</b> Use a named volume or a fixed host
        folder for data that you need.
        {(isOpen || !isCollapsible) && (
          <ul className={classes.mounts} tabIndex={isCollapsible ? 0 : undefined}>
            {mounts.map(({ service, kind, source, target, excluded }) => (
              <li key={`${service} ${target}`}>
                <b>{service}</b>: {KINDS[kind]} {source} at {target}
                {excluded && ' (excluded by label)'}
              </li>
            ))}
          </ul>
        )}
      </div>
      {isCollapsible && (
        <div className={notice.missingButtons}>
          <Button size="xs" variant="subtle" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? 'Hide mounts' : 'Show mounts'}
          </Button>
        </div>
      )}
    </section>
  )
}
