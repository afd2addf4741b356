/** Runs a write on a stub cluster, in virtual time. */
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as TestClock from "effect/testing/TestClock"
import { StubCluster } from "./Stub.ts"

/** Starts a write, and lets some time pass. */
export const begin = <A, E>({ logger }: StubCluster, write: Effect.Effect<A, E>) =>
  Effect.tap(Effect.forkChild(Effect.provide(write, logger)), () => TestClock.adjust("500 millis"))

export const finish = <A, E>(fiber: Fiber.Fiber<A, E>) =>
  Effect.andThen(TestClock.adjust("5 seconds"), Fiber.join(fiber))
