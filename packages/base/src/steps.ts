/** Long work as a generator. It yields wherever its caller may pause it and run other work. */
export type Steps<Result = void> = Generator<void, Result>;
