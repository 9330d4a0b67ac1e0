// Syntax highlighting for Dockerfiles.
import { LanguageSupport, StreamLanguage, type StreamParser } from '@codemirror/language'

interface State {
  /** The previous line ended with a backslash. */
  isContinued: boolean
}

const parser: StreamParser<State> = {
  name: 'dockerfile',
  startState: () => ({ isContinued: false }),
  token(stream, state) {
    if (stream.sol()) {
      const isFirst = !state.isContinued
      stream.eatSpace()
      if (stream.match(/^#.*/)) return 'comment'
      state.isContinued = /\\\s*$/.test(stream.string)
      if (isFirst && stream.match(/^[a-z]+(?=\s|$)/i)) return 'propertyName'
    }
    if (stream.eatSpace()) return null
    if (stream.match(/^AS(?=\s)/)) return 'propertyName'
    if (stream.match(/^--[a-z-]+(?==|\s)/)) return 'typeName'
    if (stream.match(/^\$(?:\{[^}]*\}|\w+)/)) return 'keyword'
    if (stream.match(/^"(?:[^"\\]|\\.)*"/)) return 'string'
    stream.match(/^[^\s"$]+|^./)
    return null
  },
  languageData: { commentTokens: { line: '#' } },
}

export const dockerfileLanguage = new LanguageSupport(StreamLanguage.define(parser))
export const isDockerfile = (path: string): boolean =>
  /(?:^|\/)(?:Dockerfile(?:\.[^/]*)?|[^/]*\.Dockerfile)$/i.test(path)
