import { expect, it } from 'vitest'
import { isCrlfScript } from './crlfScripts.ts'

it.each([
  ['start.sh', '#!/bin/sh\r\n', true],
  ['bin/rails', '#! /usr/bin/env ruby\r\n', true],
  ['entrypoint.py', '#!/usr/bin/python3\r\n', true],
  ['manage.py', '#!/usr/bin/python3\r\n', false],
  ['node_modules/.bin/tsc', '#!/bin/sh\r\n', false],
  ['start.sh', '#!/bin/sh\nprintf "\r\n"', false],
  ['main.rs', '#![no_std]\r\n', false],
  ['nginx.conf', '# Settings\r\n', false],
])('checks %s with %j', (path, text, expected) => {
  expect(isCrlfScript(path, Buffer.from(text))).toBe(expected)
})
