import { describe, expect, it } from 'vitest'
import { remedyFor } from './taskFailure.ts'
import { parseMountFailure, withoutMountPasswords } from './mountFailure.ts'

const mountError = (
  cause: string,
  device = ':/srv/web',
  data = 'addr=10.0.0.5,nfsvers=4.1,timeo=100,soft',
): string =>
  `starting container failed: error while mounting volume '/var/lib/docker/volumes/web_data/_data': failed to mount local volume: mount ${device}:/var/lib/docker/volumes/web_data/_data, data: ${data}: ${cause}`

describe('why a mount failed', () => {
  it.each([
    ['permission denied', 'denied', '10.0.0.5 does not let this node mount /srv/web'],
    [
      'no such file or directory',
      'no-such-export',
      '10.0.0.5 has no export or folder /srv/web, or does not export it to this node',
    ],
    ['connection refused', 'refused', '10.0.0.5 refuses the connection: no NFS server is listening there'],
    ['no route to host', 'unreachable', 'this node has no route to 10.0.0.5, or no host has that address'],
    ['connection timed out', 'silent', '10.0.0.5 is not responding: it is down or blocked by a firewall'],
    ['protocol not supported', 'wrong-version', '10.0.0.5 does not support this protocol version'],
    ['no such device', 'no-client', 'this node has no NFS client (its kernel lacks the module)'],
    ['invalid argument', 'wrong-options', 'an option is not valid for this kind of share'],
  ])('explains "%s" and names the volume', (cause, outcome, expected) => {
    expect(parseMountFailure(mountError(cause))).toEqual({ outcome, cause: expected, volume: 'web_data' })
  })

  it.each([
    'failed to chmod on /var/lib/docker/volumes/web_data/_data/seed: chmod /var/lib/docker/volumes/web_data/_data/seed: operation not permitted',
    'failed to copy file info: lchown /var/lib/docker/volumes/web_data/_data: operation not permitted',
  ])('recognizes root_squash and recommends nocopy: %s', (error) => {
    expect(parseMountFailure(error)).toMatchObject({ outcome: 'not-writable', volume: 'web_data' })
    expect(remedyFor({ error, phase: 'failed', image: 'web:1' }, { name: 'web', stack: null })).toContain(
      'nocopy',
    )
  })

  it('says how to enter a changed CIFS password', () => {
    const error = mountError('permission denied', '//files/team', 'addr=files,username=web')
    expect(remedyFor({ error, phase: 'failed', image: 'web:1' }, { name: 'web', stack: null })).toContain(
      'If the password has changed',
    )
  })

  it('does not mistake a mount option for the cause', () => {
    const error = mountError('permission denied', ':/x', 'addr=10.0.0.5,soft,timeout=5')
    expect(parseMountFailure(error)?.outcome).toBe('denied')
  })

  it('mentions the credentials if access to a CIFS share is denied', () => {
    const data = 'addr=files,username=web,password=********'
    expect(parseMountFailure(mountError('permission denied', '//files/team/site', data))).toEqual({
      outcome: 'denied',
      cause: 'files rejected the credentials or denied access to team/site',
      volume: 'web_data',
    })
    expect(parseMountFailure(mountError('no such file or directory', '//files/team', data))?.cause).toBe(
      'files has no share or folder team',
    )
  })

  it('interprets "host is down" from CIFS as a server that supports only SMB 1', () => {
    expect(
      parseMountFailure(mountError('host is down', '//files/team', 'addr=files,username=web')),
    ).toMatchObject({
      outcome: 'wrong-version',
      cause: expect.stringMatching(/^files .*try vers=1\.0/),
    })
    expect(parseMountFailure(mountError('host is down'))?.outcome).toBe('unreachable')
  })

  it('handles share names with spaces, and IPv6 addresses', () => {
    const data = 'addr=files,username=web'
    expect(parseMountFailure(mountError('permission denied', '//files/Shared Documents', data))?.cause).toBe(
      'files rejected the credentials or denied access to Shared Documents',
    )
    expect(
      parseMountFailure(mountError('no such file or directory', ':/srv/my data', 'addr=fd00::5'))?.cause,
    ).toBe('fd00::5 has no export or folder /srv/my data, or does not export it to this node')
  })

  it('names a server that DNS cannot resolve', () => {
    const error =
      "starting container failed: error while mounting volume '/var/lib/docker/volumes/web_data/_data': error resolving passed in network volume address: lookup nas.lan on 127.0.0.1:53: no such host"
    expect(parseMountFailure(error)).toEqual({
      outcome: 'no-such-server',
      cause: 'this node cannot resolve the server name nas.lan',
      volume: 'web_data',
    })
  })

  it('leaves other failures alone', () => {
    expect(parseMountFailure('task: non-zero exit (1)')).toBeNull()
    expect(
      parseMountFailure('invalid mount config for type "bind": bind source path does not exist: /x'),
    ).toBeNull()
  })

  it('never shows a password', () => {
    const message = withoutMountPasswords(
      mountError('permission denied', '//files/team', 'username=web,password=hunter2,vers=3.0'),
    )
    expect(message).not.toContain('hunter2')
    expect(message).toContain('password=…,vers=3.0')
  })

  it('masks all of a password with commas, which Docker masks only partly', () => {
    for (const password of ['********,,cd', 'ab,,cd,,,,e', 'ab,,']) {
      const data = (more: string): string => `username=web,password=${password}${more}`
      const message = (more: string): string =>
        withoutMountPasswords(mountError('permission denied', '//files/team', data(more)))
      expect(message('')).toMatch(/username=web,password=…: permission denied$/)
      expect(message(',vers=3.0')).toMatch(/username=web,password=…,vers=3\.0: permission denied$/)
    }
  })

  // Captured from Engine 20.10 with a real Samba server.
  it('masks a password with spaces and colons at the end of the options', () => {
    const data = 'addr=10.77.0.1,username=clerk,password=wrong: horse'
    const message = mountError('permission denied.', '//10.77.0.1/team', data)
    expect(withoutMountPasswords(message)).toMatch(/username=clerk,password=…: permission denied\.$/)
    expect(parseMountFailure(withoutMountPasswords(message))).toMatchObject({
      outcome: 'denied',
      cause: '10.77.0.1 rejected the credentials or denied access to team',
    })
  })
})
