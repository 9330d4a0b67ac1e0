// Shows an image reference with a dimmed registry and a seven-character digest. The tooltip has the full reference.
import { imageParts } from './format.ts'
import classes from './ImageName.module.css'

export interface ImageNameProps {
  readonly image: string
}

/** If space is short, the registry is truncated first. */
export function ImageName({ image }: ImageNameProps) {
  const parts = imageParts(image)
  const rest = [parts.name, parts.tag, parts.digest].filter((each) => each !== '').join(' ').length
  return (
    <span className={classes.image} title={image}>
      {parts.registry !== '' && (
        <span className={classes.registry} style={{ maxWidth: `max(3ch, calc(100% - ${rest}ch))` }}>
          {parts.registry}
        </span>
      )}
      <span className={classes.name}>{parts.name}</span>
      {parts.tag !== '' && <span className={classes.tag}>:{parts.tag}</span>}
      {parts.digest !== '' && <span className={classes.faint}>@{parts.digest}</span>}
    </span>
  )
}

/** The number of characters that `ImageName` renders. */
export const imageLength = (image: string): number => {
  const digest = image.indexOf('@')
  return digest < 0 ? image.length : digest + 8
}
