// @ts-check
// Loads something as often as it is asked to, with one request at a time.

export class Reloader {
  /**
   * @param {() => Promise<void>} load sends a request and shows its response, unless isClosed is set by then
   * @param {(error: any) => void} onError
   */
  constructor(load, onError) {
    this.load = load;
    this.onError = onError;
    this.isOutdated = false;
    this.isClosed = false;
    /** @type {Promise<void> | undefined} */
    this.running = undefined;
  }

  // reload repeats a request that is still running when that has ended, because its response may be outdated. The
  // response is shown nevertheless, however late it comes. The promise ends with the last response.
  reload = () => {
    this.isOutdated = true;
    return (this.running ??= this.run());
  };

  async run() {
    while (this.isOutdated && !this.isClosed) {
      this.isOutdated = false;
      try {
        await this.load();
      } catch (error) {
        if (!this.isClosed) this.onError(error);
      }
    }
    this.running = undefined;
  }

  close = () => {
    this.isClosed = true;
  };
}
