// Tests the hover help for Compose keys.
import { fireEvent, screen, waitFor } from '@testing-library/react'
import { EditorView } from '@codemirror/view'
import { afterEach, expect, it, vi } from 'vitest'
import { composeHover } from '../../codeEditor/composeLanguageSupport.ts'

const text = `services:
  web:
    image: nginx
    container_name: web
    mine: 1
`
let view: EditorView
afterEach(() => view.destroy())

/** Hovers over the first occurrence of `word`. Returns a spy that is called when the editor handles the hover. */
function hoverOver(word: string) {
  view = new EditorView({ doc: text, extensions: composeHover, parent: document.body })
  // jsdom has no layout, so the position under the pointer is mocked.
  vi.spyOn(view, 'posAtCoords').mockReturnValue(text.indexOf(word) + 1)
  const hoverSpy = vi.spyOn(view, 'coordsAtPos').mockReturnValue({ left: 0, right: 10, top: 0, bottom: 10 })
  const [line] = view.contentDOM.children
  if (line === undefined) throw new Error('The editor shows no line.')
  fireEvent.mouseMove(line, { clientX: 5, clientY: 5 })
  return hoverSpy
}

it.each([
  ['image', 'image a stringThe image that tasks run, with its tag or digest.'],
  ['container_name', /^container_name a string.+Swarm names containers automatically/],
])('describes %s and how Swarm handles it', async (key, help) => {
  hoverOver(key)
  const name = await screen.findByText(key, { selector: '.sd-hover b' })
  expect(name.parentElement).toHaveTextContent(help)
})

it.each(['nginx', 'mine'])('shows no help for %s, which is not a known key', async (word) => {
  const hoverSpy = hoverOver(word)
  await waitFor(() => expect(hoverSpy).toHaveBeenCalled())
  expect(document.querySelector('.sd-hover')).toBeNull()
})
