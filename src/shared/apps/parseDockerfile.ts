// Finds the build secrets, build arguments and stages in a Dockerfile.
import type { AppType } from '../model/apps/app.ts'

/** Puts each instruction on one line. Drops comments and the bodies of here-documents. */
export function toInstructionLines(text: string): string {
  const lines = text
    .split(/\r?\n/)
    .filter((line) => !/^\s*(#|$)/.test(line))
    .join('\n')
    .replaceAll(/\\[ \t]*\n/g, ' ')
    .split('\n')
  const delimiters: string[] = []
  const isInstruction = (line: string): boolean => {
    if (delimiters.length > 0) {
      if (line.trim() === delimiters[0]) delimiters.shift()
      return false
    }
    for (const [, name = ''] of line.matchAll(/\s<<-?["']?([A-Za-z_]\w*)/g)) delimiters.push(name)
    return true
  }
  return lines.filter(isInstruction).join('\n')
}

/** Returns the IDs used in `RUN --mount=type=secret`. */
export const findBuildSecrets = (text: string): string[] => [
  ...new Set(
    [...toInstructionLines(text).matchAll(/--mount=(\S*\btype=secret\b\S*)/g)].flatMap(([, options = '']) => {
      const valueOf = (name: string): string | undefined =>
        options
          .split(',')
          .find((option) => option.startsWith(`${name}=`))
          ?.slice(name.length + 1)
      return valueOf('id') ?? (valueOf('target') ?? valueOf('dst'))?.split('/').at(-1) ?? []
    }),
  ),
]

/** Returns the ARG names of all stages. */
export const findBuildArgs = (text: string): string[] => [
  ...new Set(
    [...toInstructionLines(text).matchAll(/^[ \t]*ARG[ \t]+(.+)$/gim)].flatMap(([, rest = '']) =>
      [...rest.replaceAll(/"[^"]*"|'[^']*'/g, '').matchAll(/(?:^|\s)([A-Za-z_]\w*)(?![^\s=])/g)].map(
        ([, name = '']) => name,
      ),
    ),
  ),
]

/** Returns the stage names in order. An unnamed stage is an empty string. */
export const findStages = (text: string): string[] =>
  [
    ...toInstructionLines(text).matchAll(/^[ \t]*FROM[ \t]+(?:--\S+[ \t]+)*\S+(?:[ \t]+AS[ \t]+(\S+))?/gim),
  ].map(([, name = '']) => name)

/**
 * Chooses the Dockerfile stage to build. If the last stage is for development, looks for a production stage
 * instead. Returns an empty string to select the last stage.
 */
export function defaultStage(stages: readonly string[]): string {
  const isDevStage = /^(?:dev|debug|test|lint|ci)/i.test(stages.at(-1) ?? '')
  return isDevStage ? (stages.findLast((name) => /^(?:prod|release|final|run)/i.test(name)) ?? '') : ''
}

/** Bundlers embed variables with these prefixes in client-side code. */
export const isClientVariable = (name: string): boolean =>
  /^(?:VITE|PUBLIC|NEXT_PUBLIC|NUXT_PUBLIC|REACT_APP|VUE_APP|GATSBY|EXPO_PUBLIC|NG_APP)_/.test(name)

/**
 * Variables that are not passed to builds, because they are irrelevant or would change how packages are
 * installed.
 */
const runtimeOnlyPattern = /^(?:PORT|HOST|HOSTNAME|PATH|NODE_ENV)$|_FILE$/

/**
 * Adds an ARG to a generated Dockerfile for each variable that the build may embed in client-side code. A
 * static site can embed almost any variable. Other apps embed only variables with a bundler prefix (see
 * `isClientVariable`). A Dockerfile from the repository declares its own ARGs and is not changed.
 * @param variables the names of the app's variables
 */
export function withArgs(text: string, type: AppType, variables: readonly string[]): string {
  if (type !== 'nodejs') return text
  const isStaticSite = /^FROM nginx/m.test(text)
  const declared = findBuildArgs(text)
  const missing = variables.filter(
    (name) =>
      /^[A-Za-z_]\w*$/.test(name) &&
      !declared.includes(name) &&
      (isClientVariable(name) || (isStaticSite && !runtimeOnlyPattern.test(name))),
  )
  return text.replace(/^COPY \. \.$/m, (line) => [line, ...missing.map((name) => `ARG ${name}`)].join('\n'))
}
