// Checkboxes for the resource types that "Free space" removes. Used by the dialog and the rule editor.
import { Checkbox, NumberInput } from '@mantine/core'
import type { SpaceItem, PruneOptions } from '#shared/storage/prunePlan.ts'
import { formatBytes } from '#ui/format.ts'
import typography from '#ui/typography.module.css'
import classes from './FreeSpace.module.css'

const KINDS = [
  ['images', 'Unused images'],
  ['uncertain', 'Images of unknown use or origin'],
  ['buildCache', 'Build cache'],
  ['containers', 'Stopped task containers'],
  ['stopped', 'Other stopped containers'],
  ['networks', 'Unused networks'],
  ['volumes', 'Unused volumes'],
] as const

type Kind = (typeof KINDS)[number][0]

interface PruneOptionsFieldsProps {
  readonly value: PruneOptions
  /** The resources that could be removed right now, by type. Their size or count appears next to each option. */
  readonly found?: Readonly<Record<Kind, readonly SpaceItem[]>>
  /**
   * True when editing a scheduled rule. The form then also lists resource types that have nothing to remove
   * right now.
   */
  readonly isRule: boolean
  readonly onChange: (change: Partial<PruneOptions>) => void
}

export function PruneOptionsFields({ value, found, isRule, onChange }: PruneOptionsFieldsProps) {
  const isOffered = (kind: Kind): boolean =>
    // The rule editor normally hides the option to remove volumes. If the option was enabled through the API,
    // show it so that the user can turn it off.
    isRule ? kind !== 'volumes' || value.volumes : kind === 'images' || (found?.[kind].length ?? 0) > 0
  const amountOf = (items: readonly SpaceItem[]): string | number => {
    const bytes = items.reduce((sum, item) => sum + item.bytes, 0)
    return bytes > 0 ? formatBytes(bytes) : items.length
  }
  return (
    <>
      <div className={classes.optionRow} role="group" aria-label="What to remove">
        {KINDS.filter(([kind]) => isOffered(kind)).map(([kind, label]) => (
          <Checkbox
            key={kind}
            checked={kind === 'images' ? value.images !== 'none' : value[kind]}
            onChange={({ currentTarget: { checked } }) =>
              onChange(kind === 'images' ? { images: checked ? 'unused' : 'none' } : { [kind]: checked })
            }
            label={
              <>
                {label} {found && <span className={typography.small}>{amountOf(found[kind])}</span>}
              </>
            }
          />
        ))}
        {isRule && value.images !== 'none' && (
          <Checkbox
            label="Only untagged images"
            checked={value.images === 'untagged'}
            onChange={(event) => onChange({ images: event.currentTarget.checked ? 'untagged' : 'unused' })}
          />
        )}
        {isRule && value.buildCache && (
          <Checkbox
            label="Only build cache older than 1 day"
            checked={!value.allBuildCache}
            onChange={(event) => onChange({ allBuildCache: !event.currentTarget.checked })}
          />
        )}
      </div>
      <div className={classes.keep}>
        <span>
          Always kept: {isRule && !value.volumes && 'volumes, '}the images that services run or can roll back
          to, and anything used in the last
        </span>
        <NumberInput
          aria-label="Hours"
          size="xs"
          className={classes.hours ?? ''}
          min={0}
          max={8760}
          allowDecimal={false}
          suffix=" h"
          value={value.keepHours}
          onChange={(hours) => {
            if (typeof hours === 'number') onChange({ keepHours: hours })
          }}
        />
      </div>
    </>
  )
}
