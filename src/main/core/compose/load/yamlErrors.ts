// Maps YAML parser error codes to messages and hints.
import type { ErrorCode } from 'yaml'

type ErrorText = readonly [message: string, hint: string]

const errorTexts: Readonly<Partial<Record<ErrorCode, ErrorText>>> = {
  ALIAS_PROPS: ['An alias (*name) cannot have an anchor or a tag.', 'Remove the anchor or tag.'],
  BAD_ALIAS: ['This alias has an invalid name.', 'Use * followed by the anchor’s name, without spaces.'],
  BAD_DIRECTIVE: ['This line starts with % but is not a valid YAML directive.', 'Put the text in quotes.'],
  BAD_DQ_ESCAPE: [
    'This escape sequence is not valid in double quotes.',
    'Use \\\\ for a backslash, or use single quotes.',
  ],
  BAD_INDENT: [
    'The indentation does not match the lines above.',
    'Indent keys at the same level by the same number of spaces.',
  ],
  BAD_PROP_ORDER: [
    'An anchor or tag is in the wrong position.',
    'Put the anchor or tag right before its value.',
  ],
  BAD_SCALAR_START: ['A value cannot start with this character.', 'Put the value in quotes.'],
  BLOCK_AS_IMPLICIT_KEY: [
    'This line has a second colon where a value is expected.',
    'Put the value in quotes, or begin a new line after the first colon.',
  ],
  BLOCK_IN_FLOW: ['A block list or mapping cannot be used inside brackets.', 'Close the bracket first.'],
  KEY_OVER_1024_CHARS: ['This key is longer than 1024 characters.', 'Check the quotes and colons above.'],
  MISSING_CHAR: [
    'Something is missing here, such as a quote, a colon, a comma or a closing bracket.',
    'Check the opening quote or bracket.',
  ],
  MULTILINE_IMPLICIT_KEY: [
    'This line has no colon, so it is read as part of a multiline key.',
    'Add a colon, or start the line with a dash if it is a list item.',
  ],
  MULTIPLE_ANCHORS: ['There are two anchors on one value.', 'Remove one.'],
  MULTIPLE_TAGS: ['There are two tags on one value.', 'Remove one.'],
  TAB_AS_INDENT: ['The line is indented with a tab, which YAML forbids.', 'Use spaces.'],
  UNEXPECTED_TOKEN: [
    'Unexpected content at this position.',
    'Look for a missing quote, bracket, colon or dash before this position.',
  ],
  RESOURCE_EXHAUSTION: [
    'Lists and mappings are nested too deeply here.',
    'Reduce the nesting. Stack files need only a few levels.',
  ],
}

/**
 * An under-indented multiline value causes the same parser error as an unclosed quote or bracket, so the
 * hints mention both causes.
 */
const indentHint = 'or, if the value spans several lines, indent those lines with more spaces than the key'

export function describeYamlError(code: ErrorCode, message: string): ErrorText {
  if (/call stack/i.test(message)) {
    return [
      'Lists and mappings are nested too deeply here.',
      'Reduce the nesting. Stack files need only a few levels.',
    ]
  }
  const found = errorTexts[code]
  if (code === 'MISSING_CHAR' && message.startsWith('Missing closing'))
    return ['A quote is not closed.', `Close the quote on the same line, ${indentHint}.`]
  // Keep the parser's detail about which bracket is missing.
  const bracket = /end with a ([\]}])/.exec(message)?.[1]
  if (bracket !== undefined)
    return [`A bracket is not closed: ${bracket} is missing.`, `Add ${bracket}, ${indentHint}.`]
  return (
    found ?? [
      'This is not valid YAML.',
      'Check the quotes, colons and indentation on this line and the lines above.',
    ]
  )
}
