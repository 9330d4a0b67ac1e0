// A React wrapper for CodeMirror. Each file has its own editor state, so its undo history, folded regions and
// cursor position are preserved when the user switches files.
import {
  autocompletion,
  closeBrackets,
  closeBracketsKeymap,
  completionKeymap,
} from '@codemirror/autocomplete'
import { defaultKeymap, history, historyKeymap, indentWithTab, selectAll } from '@codemirror/commands'
import { yaml } from '@codemirror/lang-yaml'
import {
  LanguageSupport,
  StreamLanguage,
  type StreamParser,
  bracketMatching,
  foldGutter,
  foldKeymap,
  indentOnInput,
} from '@codemirror/language'
import { lintGutter, setDiagnostics, type Diagnostic } from '@codemirror/lint'
import { highlightSelectionMatches, search, searchKeymap } from '@codemirror/search'
import { Annotation, EditorSelection, EditorState, type Extension, type Text } from '@codemirror/state'
import {
  drawSelection,
  EditorView,
  highlightActiveLineGutter,
  highlightSpecialChars,
  keymap,
  lineNumbers,
  rectangularSelection,
  ViewPlugin,
} from '@codemirror/view'
import { useEffect, useLayoutEffect, useRef } from 'react'
import type { ComposeProblem } from '#shared/model/swarm/stack.ts'
import { composeCompletion, composeHover, noNames, type CompletionNames } from './composeLanguageSupport.ts'
import { codeTheme } from './codeTheme.ts'
import { isYaml } from './sourceEdits.ts'
import { getChildIndent } from './yamlPath.ts'

/** Larger files are shown as plain text, because highlighting them would slow down typing. */
export const MAX_HIGHLIGHT_CHARS = 1_000_000
const MAX_DIAGNOSTICS = 500
/** Overrides CodeMirror's search labels to match the rest of the interface. */
const searchPhrases = {
  Find: 'Find',
  Replace: 'Replace with',
  next: 'Next',
  previous: 'Previous',
  all: 'Select all',
  'match case': 'Match case',
  regexp: 'Regular expression',
  'by word': 'Whole words',
  replace: 'Replace',
  'replace all': 'Replace all',
  close: 'Close',
}
/** Marks changes that come from the `text` prop, so that they do not trigger `onChange`. */
const externalChange = Annotation.define<boolean>()

/** A position to move the cursor to. Compared by identity, so pass a new object to repeat the same jump. */
export interface JumpTarget {
  readonly file: string
  readonly line: number
  readonly column: number
}

export interface CodeEditorProps {
  readonly path: string
  readonly text: string
  readonly onChange: (path: string, text: string) => void
  /** Called on Ctrl+S or Cmd+S. */
  readonly onSave?: () => void
  /** Called on F8 and Shift+F8 with the cursor's 1-based line and column. */
  readonly onNextProblem?: (line: number, column: number, backward: boolean) => void
  readonly problems?: readonly ComposeProblem[]
  /** If set, YAML files get the completions and help texts of Compose. */
  readonly names?: CompletionNames
  readonly jump?: JumpTarget | null
  readonly label: string
  readonly describedBy: string
  /** Focuses the editor and selects its text when it first appears. */
  readonly startsSelected?: boolean
  readonly autoFocus?: boolean
  /** Changes after the first render are ignored. */
  readonly readOnly?: boolean
}

export function CodeEditor(props: CodeEditorProps) {
  const { path, text, problems, jump = null } = props
  const parent = useRef<HTMLDivElement>(null)
  const latestProps = useRef(props)
  useLayoutEffect(() => {
    latestProps.current = props
  })
  const view = useRef<EditorView | null>(null)
  const openPath = useRef(path)
  const states = useRef(new Map<string, EditorState>())
  // Remembers the last text sent to `onChange`. When the parent passes that text back as a prop, the editor
  // must ignore it. Otherwise anything typed in the meantime would be overwritten.
  const reportedText = useRef<string | null>(null)

  useEffect(() => {
    if (parent.current === null) return undefined
    const editor = new EditorView({
      parent: parent.current,
      state: createEditorState(latestProps.current.path, latestProps.current.text, latestProps, reportedText),
    })
    view.current = editor
    const { startsSelected = false, autoFocus = startsSelected } = latestProps.current
    if (startsSelected) selectAll(editor)
    if (autoFocus) editor.focus()
    openPath.current = latestProps.current.path
    return () => {
      editor.destroy()
      view.current = null
    }
  }, [])

  useEffect(() => {
    const editor = view.current
    if (editor === null) return
    if (openPath.current !== path) {
      states.current.set(openPath.current, editor.state)
      openPath.current = path
      editor.setState(states.current.get(path) ?? createEditorState(path, text, latestProps, reportedText))
    }
    // The parent replaced the text, for example after an upload. Apply it as one change so that it can be undone.
    if (text !== reportedText.current && !equals(editor.state.doc, text)) {
      editor.dispatch({
        changes: { from: 0, to: editor.state.doc.length, insert: text },
        annotations: externalChange.of(true),
      })
    }
    reportedText.current = text
  }, [path, text])

  useEffect(() => {
    const editor = view.current
    if (editor !== null && problems !== undefined)
      editor.dispatch(setDiagnostics(editor.state, toDiagnostics(editor.state.doc, path, problems)))
  }, [path, problems])

  useEffect(() => {
    const editor = view.current
    if (editor === null || jump === null || jump.file !== path) return
    const offset = offsetOf(editor.state.doc, jump.line, jump.column)
    editor.dispatch({
      selection: EditorSelection.cursor(offset),
      effects: EditorView.scrollIntoView(offset, { y: 'center' }),
    })
    editor.focus()
  }, [jump, path])

  return <div ref={parent} style={{ height: '100%', minHeight: 0 }} data-testid="code" />
}

/** Compares lengths first, because converting a large CodeMirror document to a string is expensive. */
const equals = (doc: Text, text: string): boolean => doc.length === text.length && doc.toString() === text

interface LatestPropsRef {
  readonly current: CodeEditorProps
}

function createEditorState(
  path: string,
  text: string,
  latestProps: LatestPropsRef,
  reportedText: ReportedTextRef,
): EditorState {
  const isPlain = text.length > MAX_HIGHLIGHT_CHARS
  return EditorState.create({
    doc: text,
    extensions: createExtensions(path, isPlain, latestProps, reportedText),
  })
}

interface ReportedTextRef {
  current: string | null
}
/** `onChange` is debounced for large files, because the parent reprocesses the whole text on every change. */
const DEBOUNCE_ABOVE_CHARS = 50_000
const CHANGE_DEBOUNCE_MS = 400

interface DockerfileState {
  /** True if the previous line ended with a backslash. */
  isContinued: boolean
}

const dockerfileParser: StreamParser<DockerfileState> = {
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

const dockerfileLanguage = new LanguageSupport(StreamLanguage.define(dockerfileParser))
const isDockerfile = (path: string): boolean =>
  /(?:^|\/)(?:Dockerfile(?:\.[^/]*)?|[^/]*\.Dockerfile)$/i.test(path)

function createExtensions(
  path: string,
  isPlain: boolean,
  latestProps: LatestPropsRef,
  reportedText: ReportedTextRef,
): Extension {
  let timer: ReturnType<typeof setTimeout> | undefined
  let pendingDoc: Text | null = null
  const flushChange = (): void => {
    clearTimeout(timer)
    if (pendingDoc === null) return
    const text = pendingDoc.toString()
    pendingDoc = null
    // The user may have switched to another file during the debounce delay.
    if (latestProps.current.path === path) reportedText.current = text
    latestProps.current.onChange(path, text)
  }
  const scheduleChange = (doc: Text): void => {
    pendingDoc = doc
    if (doc.length <= DEBOUNCE_ABOVE_CHARS) return flushChange()
    clearTimeout(timer)
    timer = setTimeout(flushChange, CHANGE_DEBOUNCE_MS)
  }
  const goToProblem = (editor: EditorView, backward: boolean): boolean => {
    const line = editor.state.doc.lineAt(editor.state.selection.main.head)
    latestProps.current.onNextProblem?.(
      line.number,
      editor.state.selection.main.head - line.from + 1,
      backward,
    )
    return true
  }
  return [
    lineNumbers(),
    highlightActiveLineGutter(),
    highlightSpecialChars(),
    history(),
    drawSelection(),
    rectangularSelection(),
    EditorState.allowMultipleSelections.of(true),
    EditorState.readOnly.of(latestProps.current.readOnly === true),
    indentOnInput(),
    closeBrackets(),
    search({ top: true }),
    EditorState.phrases.of(searchPhrases),
    lintGutter(),
    codeTheme,
    EditorView.contentAttributes.of({
      spellcheck: 'false',
      autocorrect: 'off',
      tabindex: '0',
      'aria-label': latestProps.current.label,
      'aria-describedby': latestProps.current.describedBy,
    }),
    isPlain
      ? []
      : [
          bracketMatching(),
          foldGutter(),
          highlightSelectionMatches(),
          isYaml(path) ? yamlSupport(latestProps) : isDockerfile(path) ? dockerfileLanguage : [],
        ],
    keymap.of([
      {
        key: 'Mod-s',
        preventDefault: true,
        run: () => {
          flushChange()
          latestProps.current.onSave?.()
          return true
        },
      },
      {
        key: 'F8',
        run: (editor) => goToProblem(editor, false),
        shift: (editor) => goToProblem(editor, true),
      },
      ...closeBracketsKeymap,
      ...completionKeymap,
      ...searchKeymap,
      ...historyKeymap,
      ...foldKeymap,
      ...defaultKeymap,
      indentWithTab,
    ]),
    EditorView.updateListener.of((update) => {
      if (update.docChanged && !update.transactions.some((each) => each.annotation(externalChange) === true))
        scheduleChange(update.state.doc)
    }),
    EditorView.domEventHandlers({ blur: flushChange }),
    // Report any debounced edit before the editor is destroyed. Leaving the page or switching files does not
    // always fire a blur event.
    ViewPlugin.define(() => ({ destroy: flushChange })),
  ]
}

/**
 * Indents the new line when the user presses Enter after a key with no value. By default, CodeMirror indents
 * only if the key already has children.
 */
function newLineUnderKey(editor: EditorView): boolean {
  const { state } = editor
  const { main, ranges } = state.selection
  const line = state.doc.lineAt(main.head)
  const indent = ranges.length > 1 || !main.empty || main.head < line.to ? null : getChildIndent(line.text)
  if (indent === null) return false
  const insert = `${state.lineBreak}${' '.repeat(indent)}`
  editor.dispatch(state.update(state.replaceSelection(insert), { scrollIntoView: true, userEvent: 'input' }))
  return true
}

const yamlSupport = (latestProps: LatestPropsRef): Extension => [
  yaml(),
  keymap.of([{ key: 'Enter', run: newLineUnderKey }]),
  latestProps.current.names === undefined
    ? []
    : [
        autocompletion({
          override: [composeCompletion(() => latestProps.current.names ?? noNames)],
          icons: false,
        }),
        composeHover,
      ],
]

/**
 * Converts a 1-based line and column to a document offset. Out-of-range positions are clamped, because the user
 * may have edited the text since the position was computed.
 */
function offsetOf(doc: Text, line: number, column: number): number {
  const docLine = doc.line(Math.min(Math.max(1, line), doc.lines))
  return Math.min(docLine.from + Math.max(0, column - 1), docLine.to)
}

const lintSeverity = { error: 'error', warning: 'warning', note: 'info' } as const

function toDiagnostics(doc: Text, path: string, problems: readonly ComposeProblem[]): readonly Diagnostic[] {
  return problems
    .flatMap(({ place, severity, message, hint }) => {
      if (place === null || place.file !== path) return []
      const from = offsetOf(doc, place.line, place.column)
      const to = Math.max(from, offsetOf(doc, place.endLine, place.endColumn))
      const text = hint === '' ? message : `${message}\n${hint}`
      return [{ from, to, severity: lintSeverity[severity], message: text }]
    })
    .sort((a, b) => a.from - b.from)
    .slice(0, MAX_DIAGNOSTICS)
}
