// Shows a node's interactive SSH prompts, such as a one-time code, during a connection test.
import { Button } from '@mantine/core'
import { useState } from 'react'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { AuthPromptFields } from '../connections/AuthPromptFields.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import classes from './NodeAuthPrompt.module.css'

export interface NodeAuthPromptProps {
  readonly connectionId: string
  readonly link: NodeConnectionInfo
}

export function NodeAuthPrompt({ connectionId, link }: NodeAuthPromptProps) {
  const { state, nodeId } = link
  if (state.state !== 'asking') return null
  return <PromptForm key={state.askId} connectionId={connectionId} nodeId={nodeId} question={state} />
}

interface PromptFormProps {
  readonly connectionId: string
  readonly nodeId: string
  readonly question: Extract<NodeConnectionInfo['state'], { state: 'asking' }>
}

function PromptForm({ connectionId, nodeId, question }: PromptFormProps) {
  const client = useClient()
  const [answers, setAnswers] = useState<readonly string[]>([])
  const { askId, title, prompts } = question
  const submitAnswers = () => {
    const values = prompts.map((_, index) => answers[index] ?? '')
    client.nodes.answerLink({ connectionId, node: nodeId, askId, answers: values }).catch(notifyError)
  }
  return (
    <div className={classes.question} role="group" aria-label={`Prompt from ${question.host}`}>
      {title !== '' && <p>{title}</p>}
      <AuthPromptFields prompts={prompts} answers={answers} onChange={setAnswers} onEnter={submitAnswers} />
      <Button variant="default" onClick={submitAnswers}>
        Answer
      </Button>
    </div>
  )
}
