// Reads a Dockerfile's stages, to tell which image a build starts from and which files it copies.
import { posix } from 'node:path'
import { toInstructionLines } from '#shared/apps/parseDockerfile.ts'

/** A `COPY`, an `ADD`, or a `RUN` that mounts the build context. */
export interface DockerfileCopy {
  /** Relative to the build context. They may contain wildcards and variables. Empty for `COPY --from`. */
  readonly sources: readonly string[]
  /** The absolute path in the built image. Null if it is unknown, or if the copy only goes to another stage. */
  readonly destination: string | null
  /** False if the target does not use the stage. */
  readonly isUsed: boolean
}

export interface DockerfileStages {
  /** The image that the target starts from, directly or through other stages. */
  readonly baseImage: string
  /** The base images of all stages that the target uses. */
  readonly usedImages: readonly string[]
  /** True if the Dockerfile replaces the base image's `ENTRYPOINT` or `CMD`. */
  readonly hasOwnCommand: boolean
  /** True if the Dockerfile has an `ENTRYPOINT`, but no `CMD`. */
  readonly hasOnlyEntrypoint: boolean
  readonly hasHealthCheck: boolean
  readonly hasUser: boolean
  /** The TCP ports of `EXPOSE`. */
  readonly ports: readonly number[]
  readonly copies: readonly DockerfileCopy[]
}

interface Stage {
  readonly name: string
  readonly baseImage: string
  readonly parent: Stage | undefined
  readonly needs: Stage[]
  readonly copies: Omit<DockerfileCopy, 'isUsed'>[]
  readonly ports: number[]
  readonly commandKeywords: Set<string>
  workdir: string | null
  hasHealthCheck: boolean
  hasUser: boolean
}

/** Returns null if the Dockerfile does not have the target. The default target is the last stage. */
export function readDockerfileStages(
  text: string,
  target = '',
  args: Readonly<Record<string, string>> = {},
): DockerfileStages | null {
  const stages: Stage[] = []
  const values = new Map<string, string>()
  const expand = (word: string): string =>
    word.replaceAll(
      /\$(?:\{(\w+)(?::?-([^}]*))?\}|(\w+))/g,
      (written, braced?: string, fallback?: string, bare?: string) =>
        values.get(braced ?? bare ?? '') || (fallback ?? (values.has(braced ?? bare ?? '') ? '' : written)),
    )
  const findStage = (name = '') =>
    stages.find((each, index) => name !== '' && [each.name, String(index)].includes(name.toLowerCase()))
  for (const [instruction = '', ...words] of listInstructions(text)) {
    const stage = stages.at(-1)
    const keyword = instruction.toUpperCase()
    const operands = words.filter((word) => !word.startsWith('--')).map(expand)
    const from = words.flatMap((word) => /^--(?:mount=(?:.*,)?)?from=([^,]+)/.exec(word)?.[1] ?? [])
    stage?.needs.push(...from.flatMap((name) => findStage(expand(name)) ?? []))
    if (keyword === 'ARG' || keyword === 'ENV')
      for (const [name = '', value] of operands.map((word) => word.split(/=(.*)/))) {
        const known = (keyword === 'ARG' ? args[name] : undefined) ?? value?.replace(/^(["'])(.*)\1$/, '$2')
        if (known !== undefined) values.set(name, known)
      }
    else if (keyword === 'FROM') {
      const [image = '', , name = ''] = operands
      const parent = findStage(image)
      stages.push({
        name: name.toLowerCase(),
        baseImage: parent?.baseImage ?? image,
        parent,
        needs: parent ? [parent] : [],
        copies: [],
        ports: [...(parent?.ports ?? [])],
        workdir: parent?.workdir ?? null,
        commandKeywords: new Set(parent?.commandKeywords),
        hasHealthCheck: parent?.hasHealthCheck ?? false,
        hasUser: parent?.hasUser ?? false,
      })
    } else if (stage && keyword === 'WORKDIR') stage.workdir = resolvePath(stage.workdir, operands[0])
    else if (stage && (keyword === 'ENTRYPOINT' || keyword === 'CMD')) stage.commandKeywords.add(keyword)
    else if (stage && keyword === 'HEALTHCHECK') stage.hasHealthCheck = operands[0]?.toUpperCase() !== 'NONE'
    else if (stage && keyword === 'USER') stage.hasUser = !/^(root|0)\b/.test(operands[0] ?? '')
    else if (stage && keyword === 'EXPOSE')
      stage.ports.push(...operands.flatMap((word) => /^\d+(?=$|\/tcp$)/.exec(word) ?? []).map(Number))
    else if (stage && keyword === 'RUN')
      for (const word of words.filter((each) => /^--mount=(?!.*(from=|type=(?!bind)))/.test(each)))
        stage.copies.push({
          sources: [/[=,](?:source|src)=([^,]+)/.exec(word)?.[1] ?? '.'],
          destination: null,
        })
    else if (stage && (keyword === 'COPY' || keyword === 'ADD'))
      stage.copies.push({
        sources: operands.slice(0, -1).filter((source) => from.length === 0 && !/^<<|:\/\//.test(source)),
        destination: resolvePath(stage.workdir, operands.at(-1)),
      })
  }
  const built = target === '' ? stages.at(-1) : findStage(target)
  if (built === undefined) return null
  const [used, inherited] = [new Set([built]), new Set([built])]
  for (const { needs } of used) for (const each of needs) used.add(each)
  for (const { parent } of inherited) if (parent) inherited.add(parent)
  return {
    baseImage: built.baseImage,
    usedImages: [...used].map(({ baseImage }) => baseImage),
    hasOwnCommand: built.commandKeywords.size > 0,
    hasOnlyEntrypoint: [...built.commandKeywords].join() === 'ENTRYPOINT',
    hasHealthCheck: built.hasHealthCheck,
    hasUser: built.hasUser,
    ports: built.ports,
    copies: stages.flatMap((stage) =>
      stage.copies.map(({ sources, destination }) => ({
        sources,
        destination: inherited.has(stage) ? destination : null,
        isUsed: used.has(stage),
      })),
    ),
  }
}

/** As in BuildKit, a missing `Dockerfile` can be lowercase. */
export const listDockerfileNames = (path: string): string[] => [
  ...new Set([path, path.replace(/(?<=^|\/)Dockerfile$/, 'dockerfile')]),
]

/** Whether a source of `COPY` includes the file, whose path is relative to the build context. */
export function isCopiedBy(source: string, file: string): boolean {
  const patterns = source.split('/').filter((part) => part !== '' && part !== '.')
  const parts = file.split('/')
  return patterns.every((pattern, index) => {
    const part = parts[index]
    if (part === undefined) return false
    const [start = '', ...rest] = pattern.split(/[*?]|\[.*?\]/)
    return rest.length === 0 ? part === start : part.startsWith(start) && part.endsWith(rest.at(-1) ?? '')
  })
}

/** Without a WORKDIR, a relative path depends on the base image. */
const resolvePath = (workdir: string | null, path = ''): string | null =>
  path.includes('$') || (workdir === null && !path.startsWith('/'))
    ? null
    : posix.resolve(workdir ?? '/', path)

/** Splits each instruction into words. */
const listInstructions = (text: string): string[][] =>
  toInstructionLines(text)
    .split('\n')
    .map((line) => {
      const words = line.replace(/\s\[\s*(".*")\s*\]\s*$/, ' $1').matchAll(/"([^"]*)",?|\S+/g)
      return [...words].map(([word, quoted]) => quoted ?? word)
    })
