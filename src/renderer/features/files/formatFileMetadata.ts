import type { ContainerFile } from '#shared/model/containers/containerFile.ts'

const kindLetters: Readonly<Record<ContainerFile['kind'], string>> = {
  file: '-',
  folder: 'd',
  link: 'l',
  other: '?',
}

/** Uses the `ls -l` format, such as `drwxr-xr-x`. */
export function formatPermissions({ kind, mode }: Pick<ContainerFile, 'kind' | 'mode'>): string {
  const special = [mode & 0o4000 ? 's' : '', mode & 0o2000 ? 's' : '', mode & 0o1000 ? 't' : '']
  const triples = [6, 3, 0].map((shift, index) => {
    const bits = (mode >> shift) & 7
    const mark = special[index] ?? ''
    const execute = mark === '' ? (bits & 1 ? 'x' : '-') : bits & 1 ? mark : mark.toUpperCase()
    return `${bits & 4 ? 'r' : '-'}${bits & 2 ? 'w' : '-'}${execute}`
  })
  return `${kindLetters[kind]}${triples.join('')}`
}
