// A React wrapper for CodeMirror. Each file has its own editor state, preserving undo history, folds and cursor.
import {
  autocompletion,
  closeBrackets,
  closeBracketsKeymap,
  completionKeymap,
} from '@codemirror/autocomplete'
import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands'
import { yaml } from '@codemirror/lang-yaml'
import { bracketMatching, foldGutter, foldKeymap, indentOnInput } from '@codemirror/language'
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
import type { ComposeProblem } from '../../../../shared/model/stack.ts'
import { composeCompletion, composeHover, type KnownNames } from './composeAssist.ts'
import { codeTheme } from './codeTheme.ts'
import { dockerfileLanguage, isDockerfile } from './dockerfileLanguage.ts'
import { isYaml } from './sourceEdits.ts'
import { indentUnder } from './yamlPath.ts'

/** Larger files are shown as plain text, because highlighting them would slow down typing. */
export const plainAbove = 1_000_000
const mostMarks = 500
/** Overrides CodeMirror's search labels to match the rest of the interface. */
const searchWords = {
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
const fromOutside = Annotation.define<boolean>()

/** A cursor position. Pass a new object to jump to the same position again. */
export interface Jump {
  readonly file: string
  readonly line: number
  readonly column: number
}

export interface CodeEditorProps {
  readonly path: string
  readonly text: string
  readonly onChange: (path: string, text: string) => void
  /** Called on Ctrl+S or Cmd+S. */
  readonly onPlan: () => void
  /** Called on F8 and Shift+F8 with the cursor's 1-based line and column. */
  readonly onNextProblem: (line: number, column: number, back: boolean) => void
  readonly problems: readonly ComposeProblem[]
  readonly names: KnownNames
  readonly jump: Jump | null
  readonly label: string
  readonly describedBy: string
}

export function CodeEditor(props: CodeEditorProps) {
  const { path, text, problems, jump } = props
  const parent = useRef<HTMLDivElement>(null)
  const latest = useRef(props)
  useLayoutEffect(() => {
    latest.current = props
  })
  const view = useRef<EditorView | null>(null)
  const shown = useRef(path)
  const states = useRef(new Map<string, EditorState>())
  // The last text synced with the parent. When it comes back as a prop, it must not overwrite newer typing.
  const told = useRef<string | null>(null)

  useEffect(() => {
    if (parent.current === null) return undefined
    const made = new EditorView({
      parent: parent.current,
      state: stateOf(latest.current.path, latest.current.text, latest, told),
    })
    view.current = made
    shown.current = latest.current.path
    return () => {
      made.destroy()
      view.current = null
    }
  }, [])

  useEffect(() => {
    const editor = view.current
    if (editor === null) return
    if (shown.current !== path) {
      states.current.set(shown.current, editor.state)
      shown.current = path
      editor.setState(states.current.get(path) ?? stateOf(path, text, latest, told))
    }
    // The parent replaced the text, for example after an upload. Apply it as one change so that it can be undone.
    if (text !== told.current && !equals(editor.state.doc, text)) {
      editor.dispatch({
        changes: { from: 0, to: editor.state.doc.length, insert: text },
        annotations: fromOutside.of(true),
      })
    }
    told.current = text
  }, [path, text])

  useEffect(() => {
    const editor = view.current
    if (editor !== null)
      editor.dispatch(setDiagnostics(editor.state, diagnosticsOf(editor.state.doc, path, problems)))
  }, [path, problems])

  useEffect(() => {
    const editor = view.current
    if (editor === null || jump === null || jump.file !== path) return
    const at = offsetOf(editor.state.doc, jump.line, jump.column)
    editor.dispatch({
      selection: EditorSelection.cursor(at),
      effects: EditorView.scrollIntoView(at, { y: 'center' }),
    })
    editor.focus()
  }, [jump, path])

  return <div ref={parent} style={{ height: '100%', minHeight: 0 }} data-testid="code" />
}

/** Compares lengths first, because converting a large CodeMirror document to a string is expensive. */
const equals = (doc: Text, text: string): boolean => doc.length === text.length && doc.toString() === text

interface Latest {
  readonly current: CodeEditorProps
}

function stateOf(path: string, text: string, latest: Latest, told: Told): EditorState {
  const isPlain = text.length > plainAbove
  return EditorState.create({ doc: text, extensions: extensionsFor(path, isPlain, latest, told) })
}

interface Told {
  current: string | null
}
/** `onChange` is debounced for large files, because the parent reprocesses the whole text on every change. */
const toldAtOnceUpTo = 50_000
const tellPauseMs = 400

function extensionsFor(path: string, isPlain: boolean, latest: Latest, told: Told): Extension {
  let waiting: ReturnType<typeof setTimeout> | undefined
  let untold: Text | null = null
  const tell = (): void => {
    clearTimeout(waiting)
    if (untold === null) return
    const text = untold.toString()
    untold = null
    // Another file may be open by now.
    if (latest.current.path === path) told.current = text
    latest.current.onChange(path, text)
  }
  const later = (doc: Text): void => {
    untold = doc
    if (doc.length <= toldAtOnceUpTo) return tell()
    clearTimeout(waiting)
    waiting = setTimeout(tell, tellPauseMs)
  }
  const next = (editor: EditorView, back: boolean): boolean => {
    const line = editor.state.doc.lineAt(editor.state.selection.main.head)
    latest.current.onNextProblem(line.number, editor.state.selection.main.head - line.from + 1, back)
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
    indentOnInput(),
    closeBrackets(),
    search({ top: true }),
    EditorState.phrases.of(searchWords),
    lintGutter(),
    codeTheme,
    EditorView.contentAttributes.of({
      spellcheck: 'false',
      autocorrect: 'off',
      tabindex: '0',
      'aria-label': latest.current.label,
      'aria-describedby': latest.current.describedBy,
    }),
    isPlain
      ? []
      : [
          bracketMatching(),
          foldGutter(),
          highlightSelectionMatches(),
          isYaml(path) ? composeSupport(latest) : isDockerfile(path) ? dockerfileLanguage : [],
        ],
    keymap.of([
      {
        key: 'Mod-s',
        preventDefault: true,
        run: () => {
          tell()
          latest.current.onPlan()
          return true
        },
      },
      { key: 'F8', run: (editor) => next(editor, false), shift: (editor) => next(editor, true) },
      ...closeBracketsKeymap,
      ...completionKeymap,
      ...searchKeymap,
      ...historyKeymap,
      ...foldKeymap,
      ...defaultKeymap,
      indentWithTab,
    ]),
    EditorView.updateListener.of((update) => {
      if (update.docChanged && !update.transactions.some((each) => each.annotation(fromOutside) === true))
        later(update.state.doc)
    }),
    EditorView.domEventHandlers({ blur: tell }),
    // Leaving the page or switching files does not always fire a blur event.
    ViewPlugin.define(() => ({ destroy: tell })),
  ]
}

/** Indents the new line after a key with no value. The YAML mode only indents once nested content exists. */
function newLineUnderKey(editor: EditorView): boolean {
  const { state } = editor
  const { main, ranges } = state.selection
  const line = state.doc.lineAt(main.head)
  const indent = ranges.length > 1 || !main.empty || main.head < line.to ? null : indentUnder(line.text)
  if (indent === null) return false
  const insert = `${state.lineBreak}${' '.repeat(indent)}`
  editor.dispatch(state.update(state.replaceSelection(insert), { scrollIntoView: true, userEvent: 'input' }))
  return true
}

const composeSupport = (latest: Latest): Extension => [
  yaml(),
  keymap.of([{ key: 'Enter', run: newLineUnderKey }]),
  autocompletion({ override: [composeCompletion(() => latest.current.names)], icons: false }),
  composeHover,
]

/** Clamps the position to the document, which may have changed since the position was computed. */
function offsetOf(doc: Text, line: number, column: number): number {
  const at = doc.line(Math.min(Math.max(1, line), doc.lines))
  return Math.min(at.from + Math.max(0, column - 1), at.to)
}

const lintSeverity = { error: 'error', warning: 'warning', note: 'info' } as const

function diagnosticsOf(doc: Text, path: string, problems: readonly ComposeProblem[]): readonly Diagnostic[] {
  return problems
    .flatMap(({ place, severity, message, hint }) => {
      if (place === null || place.file !== path) return []
      const from = offsetOf(doc, place.line, place.column)
      const to = Math.max(from, offsetOf(doc, place.endLine, place.endColumn))
      const text = hint === '' ? message : `${message}\n${hint}`
      return [{ from, to, severity: lintSeverity[severity], message: text }]
    })
    .sort((a, b) => a.from - b.from)
    .slice(0, mostMarks)
}
