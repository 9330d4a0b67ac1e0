import dockerignore from '@balena/dockerignore'
import { AppError } from '#shared/errors.ts'

/**
 * Returns a function that checks whether a path is ignored, either directly or through a parent folder.
 * Throws AppError `input.invalid` for an invalid pattern.
 */
export function readDockerignore(
  text: string,
  subject = 'the .dockerignore file',
): (path: string) => boolean {
  const rules = dockerignore({ ignorecase: false })
  const lines = text.replace(/^\uFEFF/, '').split(/\r?\n/)
  for (const [index, line] of lines.entries()) {
    // Docker matches these characters literally, but the library would read them as a regular expression.
    const escaped = line.replaceAll(/(\[[^\]]*\]|\\.)|[+(){}|]/g, (all, kept?: string) => kept ?? `[${all}]`)
    // Docker reads a leading `**` before plain text as “ends with”, and the library as whole folders.
    const pattern = /[*?[\\]/.test(line.replace('**', ''))
      ? escaped
      : escaped.replace(/^(\s*!?\s*\/?)\*\*(?=[^/\s])/, '$1**/*')
    try {
      dockerignore().add(pattern).ignores('file')
    } catch {
      // The line is not quoted, because a link can lead to a file with credentials, such as `.git/config`.
      throw new AppError('input.invalid', `Line ${index + 1} of ${subject} is not a valid pattern.`, {
        hint: 'Check its square brackets. To match a “[”, write “[[]”.',
      })
    }
    rules.add(pattern)
  }
  return (path) => rules.ignores(path)
}
