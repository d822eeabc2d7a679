/** The root component for one question, for practice, for a problem set and for its editor. */
import "../styles/control.css";
import "./questions.css";
import { fail, practiceQuestionOf } from "@raftarium/lessons/questions";
import { useMemo, useState, type ReactNode } from "react";
import { readLocalStorage, writeLocalStorage } from "../base/browser-storage.ts";
import { ThemeToggle } from "../see/theme-toggle.tsx";
import { useTimeline } from "../state/hooks.ts";
import { Button, TextButton } from "../ui/button.tsx";
import { ErrorBoundary } from "../ui/error-boundary.tsx";
import { Notices } from "../ui/notices.tsx";
import { Composer } from "./composer.tsx";
import { GradePage } from "./grade-page.tsx";
import { QuestionCard } from "./question.tsx";
import { SetPage } from "./set-page.tsx";
import { openSet, solveQuery } from "../challenges/problem-sets.ts";
import { useItem } from "./use-item.ts";
import { useResult } from "./use-result.ts";

const RANDOM_SEED_MAX = 99_999;

function Practice({ seed }: { readonly seed: number }) {
  const [item, go] = useItem();
  const number = Math.max(1, item);
  const question = useMemo(() => practiceQuestionOf(seed, number - 1), [seed, number]);
  const storageKey = `raftarium.practice.${seed}`;
  const [firstTries, setFirstTries] = useState(
    () => JSON.parse(readLocalStorage(storageKey) ?? "{}") as Readonly<Record<number, boolean>>,
  );
  const recordTry = (isCorrect: boolean) => {
    const changed = { [number]: isCorrect, ...firstTries };
    setFirstTries(changed);
    writeLocalStorage(storageKey, JSON.stringify(changed));
  };
  const results = Object.values(firstTries);
  return (
    <>
      <p className="position">
        Practice · question {number}
        {results.length === 0
          ? ""
          : ` · ${results.filter(Boolean).length} of ${results.length} right on the first try`}
        <TextButton onClick={() => go(number + 1)}>Skip</TextButton>
      </p>
      <QuestionCard
        key={number}
        question={question}
        onCheck={(_, isCorrect) => recordTry(isCorrect)}
        next={
          <Button className="primary" onClick={() => go(number + 1)}>
            Next question
          </Button>
        }
      />
    </>
  );
}

async function openContent(): Promise<ReactNode> {
  const url = new URL(location.href);
  const parameters = url.searchParams;
  if (parameters.has("compose")) return <Composer />;
  if (parameters.has("grade")) return <GradePage />;
  if (parameters.has("set")) return <SetPage set={await openSet(parameters)} />;
  if (parameters.has("question")) {
    const next = (
      <a className="button" href="?practice">
        Practice more
      </a>
    );
    return <QuestionCard question={solveQuery(url.search)} next={next} />;
  }
  const seed = parameters.get("practice") || String(Math.ceil(Math.random() * RANDOM_SEED_MAX));
  if (!/^\d{1,15}$/.test(seed))
    fail("'practice' to be a number of up to 15 digits", `it is "${seed.slice(0, 20)}"`);
  parameters.set("practice", seed);
  history.replaceState(null, "", url);
  return <Practice seed={Number(seed)} />;
}

// A page from the back/forward cache would miss what the exercise pages have saved since.
addEventListener("pageshow", ({ persisted }) => persisted && location.reload());

export default function QuestionsPage() {
  const { value: content, problem } = useResult(openContent);
  const connection = useTimeline((state) => state.connection);
  return (
    <div className="quiz-page">
      <div className="quiz scrolls">
        <header>
          <h1 className="wordmark">
            <a href={location.pathname}>Raftarium</a>
          </h1>
          <a href="?practice">Practice</a>
          <a href="?compose">Write questions</a>
          <a href="?grade">Grade</a>
          <ThemeToggle />
        </header>
        <main>
          {connection.state === "lost" ? <p role="alert">{connection.detail}</p> : null}
          <ErrorBoundary>{content}</ErrorBoundary>
          {problem === undefined ? null : (
            <div role="alert">
              <h2>This link cannot be opened</h2>
              <p className="premise">{problem}</p>
            </div>
          )}
        </main>
      </div>
      <Notices />
    </div>
  );
}
