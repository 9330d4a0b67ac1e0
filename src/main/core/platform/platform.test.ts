import { describe, expect, test } from 'vitest'
import { isAbsoluteLocalPath, toPosixPath, toSocketPath } from '#shared/text/localPath.ts'
import { archiveMode, isAccessibleToOthers } from './fileModes.ts'
import { expandPath, isInsideFolder, relativePosixPath } from './paths.ts'
import { decodeTextFile } from './textFiles.ts'

describe('paths', () => {
  test.each([
    ['/src/site', true, false],
    ['C:\\src\\site', false, true],
    ['c:/src', false, true],
    ['\\\\server\\share', false, true],
    ['C:site', false, false],
    ['src/site', false, false],
  ])('%s is absolute on Linux: %s, on Windows: %s', (path, onLinux, onWindows) => {
    expect(isAbsoluteLocalPath(path, 'linux')).toBe(onLinux)
    expect(isAbsoluteLocalPath(path, 'win32')).toBe(onWindows)
    expect(isAbsoluteLocalPath(path)).toBe(onLinux || onWindows)
  })

  test('expands ~ and removes the quotes of a pasted path', () => {
    expect(expandPath('~/.ssh/id', '/home/a', 'linux')).toBe('/home/a/.ssh/id')
    expect(expandPath('~', '/home/a', 'linux')).toBe('/home/a')
    expect(expandPath('~bob/x', '/home/a', 'linux')).toBe('~bob/x')
    expect(expandPath('/etc/~/x', '/home/a', 'linux')).toBe('/etc/~/x')
    expect(expandPath('~/.ssh\\id', 'C:\\Users\\a', 'win32')).toBe('C:\\Users\\a\\.ssh\\id')
    expect(expandPath(' "C:\\My Stacks" ', 'C:\\Users\\a', 'win32')).toBe('C:\\My Stacks')
  })

  test('converts backslashes only on Windows', () => {
    expect(relativePosixPath('C:\\repo', 'c:\\Repo\\apps\\web', 'win32')).toBe('apps/web')
    expect(toPosixPath('a\\b', 'darwin')).toBe('a\\b')
  })

  test('detects paths that leave a folder', () => {
    const windowsPaths = [
      'C:\\repo',
      'C:\\repo\\..data',
      'C:\\repo2',
      'C:\\',
      'D:\\repo',
      '\\\\host\\repo\\a',
    ]
    expect(windowsPaths.filter((path) => isInsideFolder('C:\\repo', path, 'win32'))).toEqual([
      'C:\\repo',
      'C:\\repo\\..data',
    ])
    expect(['/repo/a', '/repo2', '/'].filter((path) => isInsideFolder('/repo', path, 'linux'))).toEqual([
      '/repo/a',
    ])
  })

  test('uses a named pipe instead of a socket file on Windows', () => {
    expect(toSocketPath('/tmp/a/docker.sock', 'darwin')).toBe('/tmp/a/docker.sock')
    expect(toSocketPath('C:\\tmp\\a\\docker.sock', 'win32')).toBe('\\\\.\\pipe\\C-tmp-a-docker.sock')
  })
})

test('file modes are kept on Linux, and files are marked executable on Windows', () => {
  const modes = [0o100666, 0o40666, 0o100444]
  expect(modes.map((mode) => archiveMode(mode, 'linux'))).toEqual([0o666, 0o666, 0o444])
  expect(modes.map((mode) => archiveMode(mode, 'win32'))).toEqual([0o755, 0o755, 0o555])
  expect([isAccessibleToOthers(0o666, 'linux'), isAccessibleToOthers(0o666, 'win32')]).toEqual([true, false])
})

test('text files read the same in every encoding and with every line ending', () => {
  const windowsText = '\uFEFFHost büro\r\n  Port 22\r\n'
  for (const encoding of ['utf8', 'utf16le'] as const)
    expect(decodeTextFile(Buffer.from(windowsText, encoding))).toBe('Host büro\n  Port 22\n')
})
