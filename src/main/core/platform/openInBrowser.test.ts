import { describe, expect, it } from 'vitest'
import { buildPortForwardCommand, openerFor, buildRedirectPage } from './openInBrowser.ts'

describe('opening the browser', () => {
  it('uses the platform’s open command, or none without a display', () => {
    expect(openerFor('darwin', {})?.('a')).toEqual(['open', 'a'])
    expect(openerFor('win32', {})?.('C:\\R&D\\a')).toEqual({ shell: 'start "" "C:\\R&D\\a"' })
    expect(openerFor('linux', { DISPLAY: ':0' })?.('a')).toEqual(['xdg-open', 'a'])
    expect(openerFor('linux', { WAYLAND_DISPLAY: 'wayland-0' })?.('a')).toEqual(['xdg-open', 'a'])
    expect(openerFor('linux', {})).toBeNull()
  })

  it('suggests port forwarding only in an SSH session or without a display', () => {
    const command = (env: NodeJS.ProcessEnv): string | null =>
      buildPortForwardCommand(
        new URL('http://127.0.0.1:7780/'),
        { user: 'ops', platform: 'linux', env },
        '10.0.0.6',
      )
    const inSession = { SSH_CONNECTION: '10.0.0.9 50122 10.0.0.5 22', DISPLAY: ':10' }
    expect(command(inSession)).toBe('ssh -L 7780:127.0.0.1:7780 ops@10.0.0.5')
    const other = { SSH_CONNECTION: 'fd00::9 50122 fd00::5 2222' }
    expect(command(other)).toBe('ssh -L 7780:127.0.0.1:7780 -p 2222 ops@fd00::5')
    expect(command({})).toBe('ssh -L 7780:127.0.0.1:7780 ops@10.0.0.6')
    expect(command({ DISPLAY: ':0' })).toBeNull()
  })

  it('escapes special characters in the redirect URL', () => {
    expect(buildRedirectPage('http://127.0.0.1:7780/#token=a"b&c')).toContain(
      'url=http://127.0.0.1:7780/#token=a&#34;b&#38;c',
    )
  })
})
