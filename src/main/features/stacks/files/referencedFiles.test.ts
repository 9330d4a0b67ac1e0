import { expect, it } from 'vitest'
import { findReferencedFiles } from './referencedFiles.ts'

it.each(['\n', '\r'])('finds paths below PWD in a file whose lines end with %j', (end) => {
  const lines = ['services:', '  web:', '    volumes: ["${PWD}/a:/a", "$PWD/b:/b", "$PWD_OLD/c:/c"]']
  expect(findReferencedFiles(lines.join(end)).mounts).toEqual(['./a', './b'])
})
