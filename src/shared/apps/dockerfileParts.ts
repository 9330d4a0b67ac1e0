// What a Dockerfile names: the secrets and variables that its build reads, and its stages. Pure.
import type { AppType } from '../model/app.ts'

/** The ids that `RUN --mount=type=secret` names. */
export const secretsUsed = (text: string): string[] => [
  ...new Set(
    [...text.matchAll(/--mount=(\S*\btype=secret\b\S*)/g)].flatMap(([, options = '']) => {
      const valueOf = (name: string): string | undefined =>
        options
          .split(',')
          .find((option) => option.startsWith(`${name}=`))
          ?.slice(name.length + 1)
      return valueOf('id') ?? (valueOf('target') ?? valueOf('dst'))?.split('/').at(-1) ?? []
    }),
  ),
]

/** The names of its ARGs, in whichever stage. */
export const argsIn = (text: string): string[] => [
  ...new Set(
    [...text.matchAll(/^[ \t]*ARG[ \t]+(.+)$/gim)].flatMap(([, rest = '']) =>
      [...rest.replaceAll(/"[^"]*"|'[^']*'/g, '').matchAll(/(?:^|\s)([A-Za-z_]\w*)(?![^\s=])/g)].map(
        ([, name = '']) => name,
      ),
    ),
  ),
]

/** The names of its stages in their order; one without a name is empty. */
export const stagesIn = (text: string): string[] =>
  [...text.matchAll(/^[ \t]*FROM[ \t]+(?:--\S+[ \t]+)*\S+(?:[ \t]+AS[ \t]+(\S+))?/gim)].map(
    ([, name = '']) => name,
  )

/** The stage that an app is meant to run as: the last one, unless that is for developers and another is for production. */
export function usualStage(stages: readonly string[]): string {
  const isForDevelopers = /^(?:dev|debug|test|lint|ci)/i.test(stages.at(-1) ?? '')
  return isForDevelopers ? (stages.findLast((name) => /^(?:prod|release|final|run)/i.test(name)) ?? '') : ''
}

/** Bundlers write variables with these prefixes into pages. */
export const isForPages = (name: string): boolean =>
  /^(?:VITE|PUBLIC|NEXT_PUBLIC|NUXT_PUBLIC|REACT_APP|VUE_APP|GATSBY|EXPO_PUBLIC|NG_APP)_/.test(name)

/** They would change how packages are installed, or say nothing to a build. */
const ofTheImage = /^(?:PORT|HOST|HOSTNAME|PATH|NODE_ENV)$|_FILE$/

/**
 * A Dockerfile that was written here, with an ARG for each variable that ends in pages: where nothing but pages is served, that may
 * be any. One of the repository says itself what it reads.
 * @param variables the names of the app's
 */
export function withArgs(text: string, type: AppType, variables: readonly string[]): string {
  if (type !== 'nodejs') return text
  const isServed = /^FROM nginx/m.test(text)
  const known = argsIn(text)
  const wanted = variables.filter(
    (name) =>
      /^[A-Za-z_]\w*$/.test(name) &&
      !known.includes(name) &&
      (isForPages(name) || (isServed && !ofTheImage.test(name))),
  )
  return text.replace(/^COPY \. \.$/m, (line) => [line, ...wanted.map((name) => `ARG ${name}`)].join('\n'))
}
