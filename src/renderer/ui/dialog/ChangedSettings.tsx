// Lists the changed fields of a spec with their old and new values.
import type { PlanField } from '#shared/model/swarm/stack.ts'
import classes from './ChangedSettings.module.css'
import { imageParts } from '../format.ts'

const signs = {
  added: ['+', 'Added'],
  removed: ['−', 'Removed'],
  changed: ['~', 'Changed'],
} as const

export function ChangedSettings({ fields }: { readonly fields: readonly PlanField[] }) {
  return (
    <ul className={classes.settings} aria-label="Changes">
      {fields.map((field) => {
        const kind = field.now === null ? 'added' : field.after === null ? 'removed' : 'changed'
        const [now, after] = shortenValues(field)
        const [sign, label] = signs[kind]
        return (
          <li key={field.name} data-kind={kind}>
            <span className={classes.sign} role="img" aria-label={label}>
              {sign}
            </span>
            <code className={classes.mono}>{field.name}</code>
            <div className={classes.change}>
              {now !== null && (
                <span className={classes.mono} data-side="now">
                  {now}
                </span>
              )}
              {now !== null && after !== null && '→'}
              {after !== null && (
                <span className={classes.mono} data-side="after">
                  {after}
                </span>
              )}
            </div>
          </li>
        )
      })}
    </ul>
  )
}

/** Returns the old and new value to display. If only an image's tag changed, returns just the two tags. */
function shortenValues({ name, now, after }: PlanField): readonly [string | null, string | null] {
  if (name !== 'image' || now === null || after === null) return [now, after]
  const [oldImage, newImage] = [imageParts(now), imageParts(after)]
  const needsFullName =
    oldImage.registry !== newImage.registry ||
    oldImage.name !== newImage.name ||
    oldImage.tag === newImage.tag
  return needsFullName
    ? [now.replace(/@.*$/, ''), after.replace(/@.*$/, '')]
    : [oldImage.tag || 'latest', newImage.tag || 'latest']
}
