// Shows a node's interactive SSH prompts, such as a one-time code, during a connection test.
import { Button } from '@mantine/core'
import { useState } from 'react'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { QuestionFields } from '../connections/QuestionFields.tsx'
import { tellFailure } from '../connections/tellFailure.ts'
import classes from './LinkQuestion.module.css'

export interface LinkQuestionProps {
  readonly connectionId: string
  readonly link: NodeLink
}

export function LinkQuestion({ connectionId, link }: LinkQuestionProps) {
  const { state, nodeId } = link
  if (state.state !== 'asking') return null
  return <Question key={state.askId} connectionId={connectionId} nodeId={nodeId} question={state} />
}

interface QuestionProps {
  readonly connectionId: string
  readonly nodeId: string
  readonly question: Extract<NodeLink['state'], { state: 'asking' }>
}

function Question({ connectionId, nodeId, question }: QuestionProps) {
  const client = useClient()
  const [answers, setAnswers] = useState<readonly string[]>([])
  const { askId, title, prompts } = question
  const answer = () => {
    const given = prompts.map((_, at) => answers[at] ?? '')
    client.nodes.answerLink({ connectionId, node: nodeId, askId, answers: given }).catch(tellFailure)
  }
  return (
    <div className={classes.question} role="group" aria-label={`Prompt from ${question.host}`}>
      {title !== '' && <p>{title}</p>}
      <QuestionFields prompts={prompts} answers={answers} onChange={setAnswers} onEnter={answer} />
      <Button onClick={answer}>Answer</Button>
    </div>
  )
}
