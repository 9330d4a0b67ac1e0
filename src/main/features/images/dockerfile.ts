// Finds a build's Dockerfile and the images it depends on.
import { AppError } from '#shared/errors.ts'
import { readContextFile, type BuildContext } from './buildContext.ts'
import { toInstructionLines } from '#shared/apps/parseDockerfile.ts'

/** Throws AppError `input.invalid` if the file is not in the context. */
export async function readDockerfile(context: BuildContext, path: string): Promise<string> {
  const text = await readContextFile(context, `./${path}`)
  if (text !== null) return text
  const others = context.dockerfiles
  throw new AppError('input.invalid', `The build context has no file named ${path}.`, {
    field: 'dockerfile',
    hint:
      others.length === 0
        ? 'Add a Dockerfile to the folder.'
        : `Choose one of these: ${others.slice(0, 5).join(', ')}.`,
  })
}

/** Reads `# syntax=`, FROM and COPY --from, with ARG values expanded. Skips references to build stages. */
export function findBaseImages(text: string, args: Readonly<Record<string, string>>): string[] {
  const stages = new Set<string>()
  const values = new Map<string, string>()
  const syntax = /^(?:#.*\r?\n)*?#\s*syntax\s*=\s*(\S+)/i.exec(text)?.[1]
  const images = new Set(syntax === undefined ? [] : [syntax])
  const expandArgs = (reference: string): string =>
    reference.replaceAll(
      /\$\{?(\w+)(?::-([^}]*))?\}?/g,
      (_, name: string, fallback: string | undefined) => values.get(name) ?? fallback ?? '',
    )
  for (const line of toInstructionLines(text).split('\n')) {
    const arg = /^\s*ARG\s+(\w+)(?:=("?)(.*?)\2)?\s*$/i.exec(line)
    if (arg !== null) values.set(arg[1] ?? '', args[arg[1] ?? ''] ?? arg[3] ?? '')
    const from = /^\s*FROM\s+(?:--\S+\s+)*(\S+)(?:\s+AS\s+(\S+))?/i.exec(line)
    const other = /^\s*(?:COPY|ADD)\s.*--from=(\S+)/i.exec(line)
    const image = expandArgs(from?.[1] ?? other?.[1] ?? '')
    if (image !== '' && image !== 'scratch' && !stages.has(image.toLowerCase()) && !/^\d+$/.test(image))
      images.add(image)
    if (from?.[2] !== undefined) stages.add(from[2].toLowerCase())
  }
  return [...images]
}
