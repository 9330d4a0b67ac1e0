// The folder and variables of a project. Each entry of `include` is a project with its own scope.
import { substituteLikeCompose } from '../load/substituteVariables.ts'
import type { Lookup } from '../load/variables.ts'
import type { ProjectReader } from './projectReader.ts'

export interface Scope {
  readonly reader: ProjectReader
  /** The base of relative paths. */
  readonly folder: string
  readonly lookup: Lookup
  /** The files that include this project. */
  readonly parents: readonly string[]
  readonly expand: (text: string) => string
}

export const createScope = (
  reader: ProjectReader,
  folder: string,
  lookup: Lookup,
  parents: readonly string[],
): Scope => ({ reader, folder, lookup, parents, expand: (text) => substituteLikeCompose(text, lookup).text })

/** Like `expand`, but PWD stands for `pwd`. */
export const expandPath = ({ lookup }: Pick<Scope, 'lookup'>, text: string, pwd = '.'): string =>
  substituteLikeCompose(text, (name) => (name === 'PWD' ? pwd : lookup(name))).text
