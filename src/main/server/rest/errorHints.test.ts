import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { expect, test, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { sendError } from './response.ts'

test.each([
  [new AppError('input.invalid', 'Bad.', { field: 'subnet' }), 'Correct the field subnet.'],
  [new AppError('input.invalid', 'Bad.'), 'Correct the request.'],
  [new AppError('compose.invalid', 'Bad.'), 'Correct the stack file.'],
  [new AppError('input.invalid', 'Bad.', { hint: 'Use a /24.' }), 'Use a /24.'],
])('a hint refers to no highlight (%#)', (error, hint) => {
  const response = new ServerResponse(new IncomingMessage(new Socket()))
  const end = vi.spyOn(response, 'end')
  sendError(response, error)
  expect(JSON.parse(String(end.mock.calls[0]?.[0]))).toMatchObject({ hint })
})
