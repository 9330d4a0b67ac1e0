import { expect, test } from 'vitest'
import { defaultStage, findBuildArgs, findStages } from '#shared/apps/parseDockerfile.ts'
import { findBaseImages } from './dockerfile.ts'

test('a here-document adds no stage, image or argument', () => {
  const text = `FROM python:3.13 AS prod
FROM prod AS dev
RUN python <<EOF
from pathlib import Path
arg = 1
EOF
ARG DEBUG
`
  expect(defaultStage(findStages(text))).toBe('prod')
  expect(findBaseImages(text, {})).toEqual(['python:3.13'])
  expect(findBuildArgs(text)).toEqual(['DEBUG'])
})
