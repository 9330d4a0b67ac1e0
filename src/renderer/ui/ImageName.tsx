// Shows an image reference with a dimmed registry and a seven-character digest. The tooltip has the full reference.
import { createContext, useContext } from 'react'
import { describeBuiltImage, type Release } from '#shared/compose/builtImages.ts'
import { imageParts } from './format.ts'
import classes from './ImageName.module.css'

/** On the page of a stack or service, its releases name the commit of each built image. */
export const RevisionsContext = createContext<readonly Release[] | undefined>(undefined)

export interface ImageNameProps {
  readonly image: string
  /** The width of other content on the same line, such as a logo. */
  readonly reservedPx?: number
  /** Omits the digest after a tag, because a truncated digest makes the tag look truncated. */
  readonly isShort?: boolean
}

/** If the image reference does not fit, the digest is truncated first, then the registry. */
export function ImageName({ image, reservedPx = 0, isShort = false }: ImageNameProps) {
  const build = describeBuiltImage(image, useContext(RevisionsContext) ?? [])
  const parsed = build === undefined ? imageParts(image) : { registry: '', name: build, tag: '', digest: '' }
  const digest = isShort && parsed.tag !== '' ? '' : parsed.digest
  // The container's ellipsis replaces the digest, and needs space too.
  const ellipsis = digest === '' ? 0 : 2
  const rest = [parsed.name, parsed.tag].filter((each) => each !== '').join(':').length
  return (
    <span className={classes.image} title={image}>
      {parsed.registry !== '' && (
        <span
          className={classes.registry}
          style={{ maxWidth: `max(3ch, calc(100% - ${rest + ellipsis}ch - ${reservedPx + 1}px))` }}
        >
          {parsed.registry}
        </span>
      )}
      <span className={classes.name}>{parsed.name}</span>
      {parsed.tag !== '' && <span className={classes.tag}>:{parsed.tag}</span>}
      {digest !== '' && <span className={classes.faint}>@{digest}</span>}
    </span>
  )
}

/** The number of characters that `ImageName` renders. */
export const imageLength = (image: string): number => {
  const digest = image.indexOf('@')
  return digest < 0 ? image.length : digest + 8
}
