import { v3, v4, v5, v7, validate, version } from 'uuid';

export default function transform(event) {
  return [v3(event.id, v3.URL), v5(event.id, v5.URL), [v4(), v7()].map(id => [validate(id), version(id)])];
}
