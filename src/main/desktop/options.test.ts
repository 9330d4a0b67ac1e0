import { resolve } from 'node:path'
import { expect, it } from 'vitest'
import { readDesktopOptions, getCliOutput } from './options.ts'

it('reads its own flags and ignores Chromium’s flags', () => {
  const args = ['/usr/bin/electron', '.', '--no-sandbox', '--data', 'profile', '--demo', '--disable-gpu']
  expect(readDesktopOptions(args)).toEqual({ dataDir: resolve('profile'), demo: true, hidden: false })
  expect(readDesktopOptions(['x', '--data=/p', '--hidden'])).toEqual({
    dataDir: resolve('/p'),
    demo: false,
    hidden: true,
  })
})

it('uses the default folder if none is given', () => {
  for (const args of [[], ['--data'], ['--data='], ['--data', '--demo']]) {
    expect(readDesktopOptions(args).dataDir).toBeNull()
  }
})

it('explains that serve and service belong to the npm command', () => {
  for (const args of [
    ['service', 'install'],
    ['--no-sandbox', 'serve'],
    ['serve', '--help'],
  ]) {
    expect(getCliOutput(args, '1.2.3')).toEqual({
      text: expect.stringContaining('npm install -g ./swarmdeck-1.2.3.tgz'),
      exitCode: 2,
    })
  }
})

it('replies to --version and --help, and opens a window otherwise', () => {
  expect(getCliOutput(['--version'], '1.2.3')).toEqual({ text: '1.2.3', exitCode: 0 })
  expect(getCliOutput(['--help'], '1.2.3')?.text).toContain('--hidden')
  expect(getCliOutput(['--data', 'service', '--demo'], '1.2.3')).toBeNull()
})
