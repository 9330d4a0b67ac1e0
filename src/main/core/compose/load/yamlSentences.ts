// What is wrong with YAML, in sentences: by the code that the parser gives.
import type { ErrorCode } from 'yaml'

type Sentence = readonly [message: string, hint: string]

const sentences: Readonly<Partial<Record<ErrorCode, Sentence>>> = {
  ALIAS_PROPS: ['An alias (*name) has an anchor or a tag.', 'Write the alias alone.'],
  BAD_ALIAS: ['This alias has no name that can be read.', 'Write * and the anchor’s name without spaces.'],
  BAD_DIRECTIVE: [
    'This line begins with % and is no directive that YAML knows.',
    'Put the text into quotes.',
  ],
  BAD_DQ_ESCAPE: [
    'There is no such escape in double quotes.',
    'Write \\\\ for a backslash, or use single quotes.',
  ],
  BAD_INDENT: [
    'The indentation does not fit what stands above.',
    'Indent keys of one level alike, with spaces.',
  ],
  BAD_PROP_ORDER: ['An anchor or tag stands at the wrong place.', 'Put it right before its value.'],
  BAD_SCALAR_START: ['A value cannot start with this character.', 'Put the value into quotes.'],
  BLOCK_AS_IMPLICIT_KEY: [
    'There is a second colon on this line, where only one value can be.',
    'Put the value into quotes, or begin a new line after the first colon.',
  ],
  BLOCK_IN_FLOW: ['A list or mapping by indentation stands inside brackets.', 'Close the bracket first.'],
  KEY_OVER_1024_CHARS: ['This key is longer than 1024 characters.', 'Check the quotes and colons above.'],
  MISSING_CHAR: [
    'Something is missing here, such as a quote, a colon, a comma or a closing bracket.',
    'Look at where the quote or bracket opens.',
  ],
  MULTILINE_IMPLICIT_KEY: [
    'This line has no colon, so that it reads as part of a key over several lines.',
    'Add the colon, or a dash if it belongs to a list.',
  ],
  MULTIPLE_ANCHORS: ['There are two anchors on one value.', 'Remove one.'],
  MULTIPLE_TAGS: ['There are two tags on one value.', 'Remove one.'],
  TAB_AS_INDENT: ['The line is indented with a tab, which YAML forbids.', 'Use spaces.'],
  UNEXPECTED_TOKEN: [
    'This does not belong here.',
    'Look for a missing quote, bracket, colon or dash before it.',
  ],
  RESOURCE_EXHAUSTION: [
    'Lists and mappings are nested too deeply here.',
    'No stack file needs more than a few levels.',
  ],
}

/** Where one is closed further down, a line before that begins too far left. */
const orIndent = 'or indent the lines up to its end further than the key, with spaces'

export function yamlSentence(code: ErrorCode, message: string): Sentence {
  if (/call stack/i.test(message)) {
    return ['Lists and mappings are nested too deeply here.', 'No stack file needs more than a few levels.']
  }
  const found = sentences[code]
  if (code === 'MISSING_CHAR' && message.startsWith('Missing closing'))
    return ['A quote is not closed.', `Close it on the same line, ${orIndent}.`]
  // The parser says which bracket is missing; that is worth keeping
  const bracket = /end with a ([\]}])/.exec(message)?.[1]
  if (bracket !== undefined)
    return [`A bracket is not closed: ${bracket} is missing.`, `Add ${bracket}, ${orIndent}.`]
  return (
    found ?? ['This is not valid YAML.', 'Look at the quotes, colons and indentation here and just before.']
  )
}
