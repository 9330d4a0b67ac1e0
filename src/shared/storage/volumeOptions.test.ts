import { expect, it } from 'vitest'
import { maskMountError, maskOptions, passwordOption, hasUnescapedPasswordComma } from './volumeOptions.ts'

it('hides the password of a share and nothing else', () => {
  expect(
    maskOptions({
      type: 'cifs',
      o: 'addr=10.0.0.5,username=ann,password=s3cret,vers=3.0',
      device: '//nas/data',
    }),
  ).toEqual({ type: 'cifs', o: 'addr=10.0.0.5,username=ann,password=…,vers=3.0', device: '//nas/data' })
  expect(maskOptions({ o: `${passwordOption('ab,cd,')},rw` })).toEqual({ o: 'password=…,rw' })
  expect(maskOptions({ PASSWORD: 'a', o: 'pass=b' })).toEqual({ PASSWORD: '…', o: 'pass=…' })
})

it.each(['a,ro%41 b"c', 'a,ro,b', 'a,b=c', 'a,,b,c', 'a,b: c'])(
  'masks all of the password %s, which was typed with a single comma',
  (password) => {
    for (const rest of ['', ',vers=3.0,noperm']) {
      const o = `username=ann,password=${password}${rest}`
      expect(maskOptions({ o })).toEqual({ o: `username=ann,password=…${rest}` })
      expect(maskMountError(`data: ${o}: invalid argument`)).toBe(
        `data: username=ann,password=…${rest}: invalid argument`,
      )
      expect(hasUnescapedPasswordComma(o)).toBe(true)
      expect(hasUnescapedPasswordComma(`username=ann,${passwordOption(password)}${rest}`)).toBe(false)
    }
  },
)

it('keeps unknown options after a placeholder', () => {
  expect(maskOptions({ o: 'password=…,newoption,pass=b' }, '${PW}')).toEqual({
    o: 'password=${PW},newoption,pass=${PW}',
  })
})
