// The CodeMirror theme. Every color is a theme variable, so the editor follows light and dark mode automatically.
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language'
import type { Extension } from '@codemirror/state'
import { EditorView } from '@codemirror/view'
import { tags } from '@lezer/highlight'
import { role } from '../../theme/colorRoles.ts'

const mono = "'JetBrains Mono Variable', ui-monospace, monospace"

const chrome = EditorView.theme({
  '&': { height: '100%', color: role('text'), backgroundColor: role('surface'), fontSize: '12px' },
  // Disable CodeMirror's own focus ring, which the gutter would cover. A ring is drawn outside the editor instead.
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': {
    fontFamily: mono,
    fontFeatureSettings: "'zero'",
    fontVariantLigatures: 'none',
    lineHeight: '20px',
  },
  '.cm-content': { caretColor: role('text'), padding: '8px 0' },
  '.cm-cursor, .cm-dropCursor': { borderLeftColor: role('text') },
  '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground': {
    backgroundColor: role('selected'),
  },
  '.cm-gutters': {
    color: role('text3'),
    backgroundColor: role('surface'),
    border: 'none',
    borderRight: `1px solid ${role('line')}`,
  },
  '.cm-activeLine': { backgroundColor: 'transparent' },
  '.cm-activeLineGutter': { color: role('text'), backgroundColor: 'transparent' },
  '.cm-foldGutter .cm-gutterElement': { color: role('text3'), cursor: 'pointer' },
  '.cm-foldPlaceholder': {
    color: role('text2'),
    backgroundColor: role('sunken'),
    border: `1px solid ${role('line-strong')}`,
    borderRadius: '3px',
    padding: '0 4px',
  },
  '.cm-matchingBracket, &.cm-focused .cm-matchingBracket': {
    color: 'inherit',
    backgroundColor: role('accent-soft'),
    outline: 'none',
  },
  '.cm-nonmatchingBracket, &.cm-focused .cm-nonmatchingBracket': { backgroundColor: role('bad-soft') },
  '.cm-searchMatch': { color: role('mark-ink'), backgroundColor: role('mark') },
  '.cm-searchMatch.cm-searchMatch-selected': {
    color: role('mark-now-ink'),
    backgroundColor: role('mark-now'),
  },
  '.cm-searchMatch.cm-searchMatch-selected span': { color: role('mark-now-ink') },
  '.cm-selectionMatch': { backgroundColor: role('accent-soft') },
  '.cm-panels': { color: role('text'), backgroundColor: role('sunken'), fontFamily: 'inherit' },
  '.cm-panels.cm-panels-top': { borderBottom: `1px solid ${role('line')}` },
  '.cm-panels.cm-panels-bottom': { borderTop: `1px solid ${role('line')}` },
  '.cm-panel.cm-search': { padding: '6px 28px 6px 8px', fontSize: '12px' },
  '.cm-panel.cm-search label': { fontSize: '12px' },
  '.cm-textfield': {
    color: role('text'),
    backgroundColor: role('surface'),
    border: `1px solid ${role('control')}`,
    borderRadius: '6px',
    fontSize: '12px',
    height: '22px',
  },
  '.cm-button': {
    color: role('text'),
    background: role('surface'),
    border: `1px solid ${role('line-strong')}`,
    borderRadius: '6px',
    fontSize: '12px',
    lineHeight: '20px',
    padding: '0 8px',
    verticalAlign: 'middle',
  },
  '.cm-button:hover': { background: role('hover') },
  '.cm-panel.cm-search [name=close]': { color: role('text2'), fontSize: '16px' },
  '.cm-tooltip': {
    color: role('text'),
    backgroundColor: role('surface'),
    border: `1px solid ${role('line-strong')}`,
    borderRadius: '8px',
    boxShadow: 'var(--sd-shadow-menu)',
    fontSize: '12px',
    lineHeight: '16px',
  },
  '.cm-tooltip-autocomplete > ul': { fontFamily: mono, maxHeight: '16em' },
  '.cm-tooltip-autocomplete > ul > li': { padding: '3px 8px !important' },
  '.cm-tooltip-autocomplete ul li[aria-selected]': {
    color: role('text'),
    backgroundColor: role('selected'),
  },
  '.cm-completionDetail': { color: role('text3'), fontStyle: 'normal' },
  '.cm-completionMatchedText': { color: role('accent-text'), textDecoration: 'none', fontWeight: '600' },
  '.cm-tooltip.cm-completionInfo': { padding: '8px 10px', maxWidth: '320px' },
  '.cm-tooltip-hover': { maxWidth: '420px' },
  '.sd-hover': { padding: '8px 10px' },
  '.sd-hover b': { fontFamily: mono, fontWeight: '600' },
  '.sd-hover p': { marginTop: '4px', color: role('text2') },
  '.cm-diagnostic': { padding: '6px 10px', marginLeft: '0', borderLeft: 'none', whiteSpace: 'pre-wrap' },
  '.cm-diagnostic-error': { borderLeft: `3px solid ${role('bad')}` },
  '.cm-diagnostic-warning': { borderLeft: `3px solid ${role('warn-mark')}` },
  '.cm-diagnostic-info': { borderLeft: `3px solid ${role('idle')}` },
  '.cm-lintRange': { backgroundImage: 'none', paddingBottom: '0' },
  '.cm-lintRange-error': { textDecoration: `underline wavy ${role('bad')} 1px`, textUnderlineOffset: '3px' },
  '.cm-lintRange-warning': {
    textDecoration: `underline wavy ${role('warn-mark')} 1px`,
    textUnderlineOffset: '3px',
  },
  '.cm-lintRange-info': {
    textDecoration: `underline dotted ${role('idle')} 1px`,
    textUnderlineOffset: '3px',
  },
  '.cm-lintPoint:after': { borderBottomColor: role('bad') },
  '.cm-gutter-lint': { width: '16px' },
  '.cm-gutter-lint .cm-gutterElement': { padding: '3px 2px' },
  '.cm-lint-marker': { width: '12px', height: '12px', content: 'none', borderRadius: '2px' },
  '.cm-lint-marker-error': {
    backgroundColor: role('bad'),
    clipPath: 'polygon(30% 0, 70% 0, 100% 30%, 100% 70%, 70% 100%, 30% 100%, 0 70%, 0 30%)',
  },
  '.cm-lint-marker-warning': {
    backgroundColor: role('warn-mark'),
    clipPath: 'polygon(50% 4%, 100% 96%, 0 96%)',
  },
  '.cm-lint-marker-info': { border: `1.6px dashed ${role('idle')}`, borderRadius: '50%' },
  '.cm-mergeSpacer, .cm-collapsedLines': { color: role('text2'), background: role('sunken') },
  '.cm-collapsedLines': { padding: '2px 8px', fontSize: '12px', cursor: 'pointer' },
  '.cm-collapsedLines:before, .cm-collapsedLines:after': { content: '"…"' },
  '&.cm-merge-a .cm-changedLine, .cm-deletedChunk': { backgroundColor: 'transparent' },
  '&.cm-merge-b .cm-changedLine': { backgroundColor: 'transparent' },
  '&.cm-merge-a .cm-changedText, .cm-deletedChunk .cm-deletedText': { background: role('del-bg') },
  '&.cm-merge-b .cm-changedText': { background: role('add-bg') },
  '&.cm-merge-a .cm-changedLineGutter': { background: role('bad') },
  '&.cm-merge-b .cm-changedLineGutter': { background: role('ok') },
})

const highlight = HighlightStyle.define([
  { tag: [tags.propertyName, tags.definition(tags.propertyName)], color: role('accent-text') },
  { tag: [tags.string, tags.content, tags.attributeValue], color: role('text') },
  { tag: [tags.number, tags.bool, tags.null, tags.keyword], color: role('hold') },
  { tag: [tags.labelName, tags.typeName, tags.tagName, tags.special(tags.string)], color: role('busy') },
  { tag: [tags.comment, tags.lineComment], color: role('text3'), fontStyle: 'italic' },
  {
    tag: [tags.punctuation, tags.separator, tags.squareBracket, tags.brace, tags.meta],
    color: role('text2'),
  },
  { tag: tags.invalid, color: role('bad') },
])

export const codeTheme: Extension = [chrome, syntaxHighlighting(highlight)]
