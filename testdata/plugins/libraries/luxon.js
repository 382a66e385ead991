import { DateTime, Duration, Interval } from 'luxon';

export default function transform(event) {
  const time = DateTime.fromISO(event.created_at, { zone: 'Europe/Berlin' });
  const summer = time.plus({ months: 8 }).setZone('America/New_York');
  return [
    time.toISO(), summer.toISO(), summer.offsetNameShort, time.startOf('week').toISODate(), time.toRFC2822(),
    time.toLocaleString(DateTime.DATETIME_FULL), time.setLocale('de').toFormat('cccc, d. LLLL yyyy'),
    time.setLocale('fr-FR').toLocaleString(DateTime.DATETIME_MED), time.toRelative({ base: summer, locale: 'en' }),
    DateTime.fromFormat('30 März 2025 02:30', 'd LLLL yyyy HH:mm', { locale: 'de', zone: 'Europe/Berlin' }).toISO(),
    Interval.fromDateTimes(time, summer).length('hours'), Duration.fromISO('PT90M').toFormat('hh:mm'),
  ];
}
