import dayjs from 'dayjs';
import 'dayjs/locale/de';
import advancedFormat from 'dayjs/plugin/advancedFormat';
import timezone from 'dayjs/plugin/timezone';
import utc from 'dayjs/plugin/utc';

dayjs.extend(utc).extend(timezone).extend(advancedFormat);

export default function transform(event) {
  const time = dayjs(event.created_at);
  return [
    time.utc().format(), time.tz('Asia/Kolkata').format('YYYY-MM-DD HH:mm Z'), dayjs.tz.guess(),
    time.add(8, 'month').tz('America/New_York').format('Do MMM h:mm A z'), time.locale('de').format('dddd, D. MMMM'),
    dayjs.tz('2025-03-30 02:30', 'Europe/Berlin').toISOString(), time.tz('Pacific/Auckland').startOf('day').format(),
  ];
}
