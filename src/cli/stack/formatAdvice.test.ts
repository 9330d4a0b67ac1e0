import { expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { ACCEPT_OUTAGE, optionFix, overrideFix, type Fix } from '#shared/fix.ts'
import { formatAdvice, formatErrorAdvice } from './formatAdvice.ts'

test.each<[Fix, string[]]>([
  [ACCEPT_OUTAGE, ['To continue anyway, pass --yes.']],
  [overrideFix('force', 'Force it'), []],
  [optionFix('prune'), ['To remove them, pass --prune.']],
  [
    { kind: 'choice', label: 'Keep', id: 'a.b', way: 'keep', text: 'my files' },
    ["--choose 'a.b=keep:my files'  # Keep"],
  ],
  [
    { kind: 'action', label: '', action: { kind: 'service.restart', service: 'web' } },
    ['docker service update --force web'],
  ],
  [{ kind: 'action', label: '', action: { kind: 'future.kind' } }, []],
  [{ kind: 'shell', command: 'df -h', node: 'node2' }, ['On node2, run: df -h']],
])('prints %j below the hint', (fix, lines) =>
  expect(formatAdvice('Check it.', [fix]).split('\n')).toEqual(['Check it.', ...lines]),
)

test('replaces only the default hint of a code that describes the window', () => {
  const format = (extras: object) => formatErrorAdvice(new AppError('input.invalid', 'No.', extras).toData())
  expect([format({}), format({ hint: 'Use a number.' })]).toEqual(['', 'Use a number.'])
})

test('an error that repeats the hint of its cause keeps its fixes', () => {
  const cause = new AppError('build.failed', 'No.', { fixes: [optionFix('buildNode')] })
  const wrap = (hint: string) => new AppError(cause.code, 'Step 1 failed.', { hint, cause }).toData()
  expect(formatErrorAdvice(wrap(cause.hint))).toContain('--build-on')
  expect(formatErrorAdvice(wrap('Wait.'))).toBe('Wait.')
})
