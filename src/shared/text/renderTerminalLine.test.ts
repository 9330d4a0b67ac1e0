import { expect, it } from 'vitest'
import { renderTerminalLine } from './renderTerminalLine.ts'

const esc = '\u001B['

it.each([
  ['the final state of a progress bar', '  5% copied\r 40% copied\r100% copied', '100% copied'],
  ['a partly overwritten line', 'downloading\rdone', 'doneloading'],
  ['an erased line', `downloading\r${esc}Kdone`, 'done'],
  ['a line with a trailing carriage return', 'plain\r', 'plain'],
  ['a spinner', 'wait |\b/\b-', 'wait -'],
  ['a link', '\u001B]8;;http://a.test\u0007here\u001B]8;;\u0007', 'here'],
  ['text after a cursor move', `one two${esc}5Gsix`, 'one six'],
])('shows %s', (_, raw, text) => {
  expect(renderTerminalLine(raw)).toEqual({ text, colors: [] })
})

it('separates colors from the text', () => {
  expect(renderTerminalLine(`${esc}32mok${esc}0m, ${esc}1;91mbad${esc}39m`)).toEqual({
    text: 'ok, bad',
    colors: [0, 2, 2, 4, 7, 9],
  })
  expect(renderTerminalLine(`${esc}38;5;3ma${esc}38;5;200mb${esc}38;2;1;2;3mc${esc}48;5;31md`)).toEqual({
    text: 'abcd',
    colors: [0, 1, 3],
  })
})
