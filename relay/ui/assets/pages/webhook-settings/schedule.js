// attemptTimes returns when the attempts of a delivery start, in ms after the event. It follows
// retry.Backoff without jitter; schedule_test.go compares the two.
export function attemptTimes(attempts, retry) {
  const times = [0];
  for (let n = 1; n < Math.min(attempts || 1, 50); n++) {
    times.push(
      times[n - 1] + Math.min(retry.initial_delay_ms * retry.multiplier ** (n - 1), retry.max_delay_ms),
    );
  }
  return times;
}
