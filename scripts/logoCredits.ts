// Credits the bundled logos on the manual's Licenses page. Vite's license list does not cover them: they are
// loaded from CSS, and an icon can have a different license than its package.
import icons from 'simple-icons/icons.json' with { type: 'json' }

const INTRO = `The logos come from Simple Icons (https://simpleicons.org, CC0-1.0), which redraws them in one color.
They are trademarks of their owners, and only identify the software that a template or an image contains.
Their owners do not endorse Swarmdeck.`

/** The notices that licenses require. Simple Icons does not record Jellyfin's license. */
const NOTICES: Readonly<Record<string, { readonly license: string; readonly text: string }>> = {
  jellyfin: {
    license: 'CC-BY-SA-4.0',
    text: 'By the Jellyfin project. This one-color version has the same license: https://creativecommons.org/licenses/by-sa/4.0/',
  },
  umami: {
    license: 'MIT',
    text: 'Copyright (c) 2022 Umami Software, Inc. The permission notice and disclaimer at the top of this page apply.',
  },
}

/** @throws if a logo has a license for which `NOTICES` has no entry */
export const formatLogoCredits = (slugs: readonly string[]): string =>
  [INTRO, ...slugs.toSorted().map(formatCredit)].join('\n\n')

function formatCredit(slug: string): string {
  const icon = icons.find((each) => each.slug === slug)
  if (icon === undefined) throw new Error(`simple-icons has no icon ${slug}. Remove the logo.`)
  const notice = NOTICES[slug]
  if (icon.license !== undefined && icon.license.type !== notice?.license)
    throw new Error(
      `The logo ${slug} has the license ${icon.license.type}. Add its notice, or remove the logo.`,
    )
  return [
    `${icon.title}: ${icon.source}`,
    ...(icon.guidelines === undefined ? [] : [`Guidelines: ${icon.guidelines}`]),
    ...(notice === undefined ? [] : [`License: ${notice.license}. ${notice.text}`]),
  ].join('\n')
}
