import { XMLBuilder, XMLParser, XMLValidator } from 'fast-xml-parser';

export default function transform(event) {
  const order = { '@_id': event.id, total: event.data.total, note: 'Tom & Zoë <3', item: ['a', 'b'] };
  const xml = new XMLBuilder({ ignoreAttributes: false, format: true }).build({ order });
  return [xml, new XMLParser({ ignoreAttributes: false }).parse(xml), XMLValidator.validate('<a><b></a>')];
}
