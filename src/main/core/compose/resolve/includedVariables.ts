// An included project can have its own variables, but the resolved document has one set. Each value is therefore
// written into the document as a default: `${NAME:-value}`.
import { isMap, isScalar, visit, type YAMLMap } from 'yaml'
import { mayBeSecret } from '#shared/access/mayBeSecret.ts'
import { keyOf, mapIn, seqIn } from '#shared/yaml/yamlNodes.ts'
import { decodeText } from '../load/decodeText.ts'
import { escapeDollars } from '#shared/compose/parseEnvStatement.ts'
import { Problems } from '../load/problems.ts'
import { readEnvFile } from '../load/variables.ts'
import type { Scope } from './scope.ts'

/** Matches `$$`, `$NAME` and `${NAME…}`, which may contain other variables. */
const VARIABLE = /\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)((?:[^{}]|\{[^{}]*\})*)\})/g

/**
 * Later files override earlier ones. Variables that the including project has are left out, because they win.
 * @param at the entry of `include` that names the files, or null if they are optional
 */
export function readIncludedVariables(
  scope: Scope,
  paths: readonly string[],
  at: unknown,
): Map<string, string> {
  const variables = new Map<string, string>()
  for (const path of paths.filter((each) => each !== '/dev/null')) {
    const file = scope.reader.find(path, 'env')
    const text = file && decodeText(file, new Problems())
    if (!text) {
      const hint = 'Add the file, or set its variables on the stack.'
      if (at !== null)
        scope.reader.report('warning', 'includedEnvMissing', `The env file ${path} was not found.`, hint, at)
      continue
    }
    const known = [...text.text.matchAll(/\$\{?(\w+)/g)].flatMap(([, name = '']) => {
      const value = scope.lookup(name) ?? variables.get(name)
      return value === undefined ? [] : [[name, value] as const]
    })
    for (const [name, value] of readEnvFile(text, Object.fromEntries(known), new Problems()))
      if (scope.lookup(name) === undefined) variables.set(name, value)
  }
  return variables
}

/** A value that may be secret is not written. */
export function inlineVariables(
  scope: Scope,
  root: YAMLMap,
  variables: ReadonlyMap<string, string>,
  paths: readonly string[],
  at: unknown,
): void {
  if (variables.size === 0) return
  for (const { value: service } of mapIn(root, 'services')?.items ?? [])
    if (isMap(service)) passThrough(service, variables)
  const secrets = new Set<string>()
  const inline = (text: string): string =>
    text.replace(VARIABLE, (written, bare?: string, braced?: string, rest: string = '') => {
      const name = bare ?? braced ?? ''
      const value = variables.get(name)
      if (value !== undefined && mayBeSecret(name, value)) secrets.add(name)
      if (value === undefined || secrets.has(name))
        return rest === '' ? written : `\${${name}${inline(rest)}}`
      if (/^:?\+/.test(rest))
        return value === '' && rest.startsWith(':') ? '' : inline(rest.replace(/^:?\+/, ''))
      if (value === '' && rest.startsWith(':')) return `\${${name}${inline(rest)}}`
      // The loader converts a string to a number or boolean only if it has a variable.
      return /[$}]/.test(value) ? escapeDollars(value) : `\${${name}:-${value}}`
    })
  visit(root, {
    Scalar: (key, scalar) => {
      if (key !== 'key' && typeof scalar.value === 'string') scalar.value = inline(scalar.value)
    },
  })
  if (secrets.size > 0)
    scope.reader.report(
      'warning',
      'includedVariables',
      `An included file uses ${[...secrets].join(', ')} from ${paths.join(', ')}. Swarmdeck does not copy these values, because they may be secret.`,
      'Set them in the project’s own .env file.',
      at,
    )
}

/** Turns `environment: [NAME]` into `NAME=$NAME`. */
function passThrough(service: YAMLMap, variables: ReadonlyMap<string, string>): void {
  for (const item of seqIn(service, 'environment')?.items ?? [])
    if (isScalar(item) && variables.has(keyOf(item))) item.value = `${keyOf(item)}=\${${keyOf(item)}}`
}
