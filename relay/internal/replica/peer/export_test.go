package peer

// CacheTimeout is for the tests.
const CacheTimeout = cacheTimeout
