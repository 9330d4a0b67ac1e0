import { expect, it } from 'vitest'
import { maskSharePasswords } from './maskSharePasswords.ts'

it('masks the share password of a service and changes nothing else', () => {
  const mounting = (o: string) => ({
    Spec: {
      Name: 'web',
      Mounts: [
        { Target: '/t', VolumeOptions: { DriverConfig: { Name: 'local', Options: { type: 'cifs', o } } } },
      ],
    },
    PreviousSpec: null,
    Version: { Index: 7 },
  })
  expect(maskSharePasswords(mounting('username=clerk,password=hunter2,ro'))).toEqual(
    mounting('username=clerk,password=…,ro'),
  )
})
