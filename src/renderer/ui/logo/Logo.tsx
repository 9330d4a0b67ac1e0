import classes from './Logo.module.css'
import { findImageLogo, findTemplateLogo } from './logos.ts'

export interface LogoProps {
  readonly image?: string | undefined
  /** A template's ID. If it has no logo, `image` decides. */
  readonly template?: string | undefined
  /** The size of a tinted tile in pixels. Without it, the logo is a small icon before a name in a list. */
  readonly size?: number
}

/** Decorative, so show the name next to it. An unknown application gets a neutral box. */
export function Logo({ image = '', template = '', size }: LogoProps) {
  const slug = findTemplateLogo(template) ?? findImageLogo(image)
  return size === undefined ? (
    <span className={classes.inline} data-logo={slug} />
  ) : (
    <span className={classes.tile} data-logo={slug} style={{ width: size, height: size }}>
      <span data-logo={slug} />
    </span>
  )
}
