// Shows an image reference with a dimmed registry and a seven-character digest. The tooltip has the full reference.
import { imageParts } from './format.ts'
import classes from './ImageName.module.css'

export interface ImageNameProps {
  readonly image: string
  /** The width of other content on the same line, such as a logo. */
  readonly reservedPx?: number
}

/** If the image reference does not fit, the digest is truncated first, then the registry. */
export function ImageName({ image, reservedPx = 0 }: ImageNameProps) {
  const parsed = imageParts(image)
  // The container's ellipsis replaces the digest, and needs space too.
  const ellipsis = parsed.digest === '' ? 0 : 2
  const rest = [parsed.name, parsed.tag].filter((each) => each !== '').join(':').length
  return (
    <span className={classes.image} title={image}>
      {parsed.registry !== '' && (
        <span
          className={classes.registry}
          style={{ maxWidth: `max(3ch, calc(100% - ${rest + ellipsis}ch - ${reservedPx}px))` }}
        >
          {parsed.registry}
        </span>
      )}
      <span className={classes.name}>{parsed.name}</span>
      {parsed.tag !== '' && <span className={classes.tag}>:{parsed.tag}</span>}
      {parsed.digest !== '' && <span className={classes.faint}>@{parsed.digest}</span>}
    </span>
  )
}

/** The number of characters that `ImageName` renders. */
export const imageLength = (image: string): number => {
  const digest = image.indexOf('@')
  return digest < 0 ? image.length : digest + 8
}
