import { z } from 'zod';

const Order = z.object({
  created_at: z.iso.datetime(),
  data: z.object({
    total: z.number().positive().transform(total => Math.round(total * 100)),
    email: z.email(),
    shop: z.url().default('https://example.com'),
    items: z.array(z.object({ sku: z.string().min(3) })).optional(),
  }),
});

export default function transform(event) {
  const wrong = { created_at: 'today', data: { total: -1, email: 'ada', shop: 'here', items: [{ sku: 1 }] } };
  return [Order.parse(event), z.prettifyError(Order.safeParse(wrong).error)];
}
